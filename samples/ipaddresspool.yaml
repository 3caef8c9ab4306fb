# The addresses that MetalLB assigns to Services. The range below is reserved for
# documentation: replace it with unused addresses from your nodes' subnet.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: default
  namespace: metallb-system
spec:
  addresses:
  - 192.0.2.240-192.0.2.250
---
# Announces the pool with ARP and NDP. Any node and any interface can be used.
# Without ipAddressPools, the advertisement would apply to all pools.
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: default
  namespace: metallb-system
spec:
  ipAddressPools: [default]
