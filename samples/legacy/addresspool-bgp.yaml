# An AddressPool with two BGP advertisements: one route for each address, and one
# aggregate for the whole pool. localPref is sent only to iBGP peers, that is,
# where the BGPPeer has the same myASN and peerASN.
apiVersion: metallb.io/v1beta1
kind: AddressPool
metadata:
  name: gold
  namespace: metallb-system
spec:
  protocol: bgp
  addresses:
  - 198.51.100.0/28
  bgpAdvertisements:
  - aggregationLength: 32
    localPref: 100
    communities: ["64512:7"]
  - aggregationLength: 28
    localPref: 200
