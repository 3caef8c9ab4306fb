# Apply this in addition to samples/bgp.yaml, which peers with the first router.
# Use each router's own address, never the virtual address.
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: second-router
  namespace: metallb-system
spec:
  myASN: 64513
  peerASN: 64512
  peerAddress: 192.0.2.2
  holdTime: 9s
  bfdProfile: standard
