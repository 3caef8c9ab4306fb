# A minimal configuration in the ConfigMap format of MetalLB 0.1 and 0.2, with one
# BGP peer and one pool. MetalLB still reads this format.
apiVersion: v1
kind: ConfigMap
metadata:
  namespace: metallb-system
  name: config
data:
  config: |
    peers:
    - peer-address: 10.0.0.1
      peer-asn: 100
      my-asn: 42
    address-pools:
    - name: default
      cidr:
      - 192.168.10.0/24
      advertisements:
      - aggregation-length: 32
