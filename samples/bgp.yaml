# Advertises a pool to one router over BGP. For the router's configuration, see
# samples/routers.
#
# With the default BFD settings, the router detects a failed node after 0.9
# seconds. Without BFD, it waits for the BGP hold time to expire.
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: standard
  namespace: metallb-system
---
# Every node opens a BGP session to this router.
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: router
  namespace: metallb-system
spec:
  myASN: 64513
  peerASN: 64512
  peerAddress: 192.0.2.1
  holdTime: 9s
  bfdProfile: standard
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: routed
  namespace: metallb-system
spec:
  addresses:
  - 198.51.100.128/26
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata:
  name: routed
  namespace: metallb-system
spec:
  ipAddressPools: [routed]
