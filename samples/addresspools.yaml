# Three layer 2 pools that use the older AddressPool kind. For new installations,
# see ipaddresspool.yaml.
#
# A pool can combine ranges, CIDR blocks and single addresses.
apiVersion: metallb.io/v1beta1
kind: AddressPool
metadata:
  name: doc-example
  namespace: metallb-system
spec:
  protocol: layer2
  addresses:
  - 203.0.113.1-203.0.113.10
  - 203.0.113.65-203.0.113.75
  - 203.0.113.128/30
  - 203.0.113.200
---
# A reserved pool. A Service gets one of these addresses only if it requests the
# pool or the address; see service-reserved-pool.yaml.
apiVersion: metallb.io/v1beta1
kind: AddressPool
metadata:
  name: doc-example-reserved
  namespace: metallb-system
spec:
  protocol: layer2
  autoAssign: false
  addresses:
  - 198.51.100.0/28
---
# An IPv6 pool. The v1alpha1 API version is still served.
apiVersion: metallb.io/v1alpha1
kind: AddressPool
metadata:
  name: doc-example-ipv6
  namespace: metallb-system
spec:
  protocol: layer2
  addresses:
  - 2001:db8:2::1-2001:db8:2::100
