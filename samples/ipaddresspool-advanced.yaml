# A dual-stack pool that is reserved for the namespace "shop" and for namespaces
# with the label stage=production. For a minimal example, see ipaddresspool.yaml.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: production
  namespace: metallb-system
  labels:
    visibility: public
spec:
  addresses:
  - 198.51.100.192/26
  - 2001:db8:100::/120
  # Do not allocate 198.51.100.255.
  avoidBuggyIPs: true
  serviceAllocation:
    # If several reserved pools match a Service, the lowest priority value is tried first.
    priority: 10
    namespaces: [shop]
    namespaceSelectors:
    - matchLabels:
        stage: production
---
# Announces the pool on eth0 of the nodes in one zone. Nodes with the label
# uplink=fast are preferred.
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: production
  namespace: metallb-system
spec:
  ipAddressPoolSelectors:
  - matchLabels:
      visibility: public
  nodeSelectors:
  - matchExpressions:
    - key: topology.kubernetes.io/zone
      operator: In
      values: [rack-1]
  preferredNodeSelectors:
  - weight: 80
    preference:
      matchLabels:
        uplink: fast
  interfaces: [eth0]
