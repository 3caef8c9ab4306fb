# A BGPPeer in the deprecated v1beta1 API version. The conversion webhook converts
# it to v1beta2.
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: router-1
  namespace: metallb-system
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: 192.0.2.254
  peerPort: 1179
  holdTime: 1m30s
  nodeSelectors:
  - matchExpressions:
    - key: kubernetes.io/hostname
      operator: In
      values: [node-1, node-2]
