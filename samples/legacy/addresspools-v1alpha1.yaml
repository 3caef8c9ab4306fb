# Pools in the format of the first release of the upstream operator: an IPv4
# range, a reserved CIDR block and an IPv6 range.
apiVersion: metallb.io/v1alpha1
kind: AddressPool
metadata:
  name: addresspool-sample1
  namespace: metallb-system
spec:
  protocol: layer2
  addresses:
  - 172.18.0.100-172.18.0.255
---
apiVersion: metallb.io/v1alpha1
kind: AddressPool
metadata:
  name: addresspool-sample2
  namespace: metallb-system
spec:
  protocol: layer2
  autoAssign: false
  addresses:
  - 172.19.0.0/24
---
apiVersion: metallb.io/v1alpha1
kind: AddressPool
metadata:
  name: addresspool-sample3
  namespace: metallb-system
spec:
  protocol: layer2
  addresses:
  - fc00:f853:0ccd:e799::-fc00:f853:0ccd:e799::ffff
