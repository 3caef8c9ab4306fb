# A configuration in the ConfigMap format of MetalLB 0.1 and 0.2, with a public
# pool and a private pool that is tagged with a BGP community.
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
    communities:
      # The router's policy keeps routes with this community inside the VPN.
      vpn-only: 1234:1
    address-pools:
    # Four public addresses for production Services.
    - name: production
      cidr:
      - 42.176.25.64/30
      advertisements:
      - aggregation-length: 32
    # Private addresses for test environments.
    - name: sandbox
      cidr:
      - 192.168.144.0/20
      advertisements:
      - communities:
        - vpn-only
