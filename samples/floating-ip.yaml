# For clouds that emulate ARP: an endpoint of yours moves the addresses. samples/floating-ip has one.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: floating
  namespace: metallb-system
spec:
  addresses:
  - 203.0.113.17/32
  - 203.0.113.19/32
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: floating
  namespace: metallb-system
spec:
  ipAddressPools: [floating]
  extensions:
    # Every move is a call: addresses stay where they are until there is a reason.
    ownership: Balanced
    addressResolution: Disabled
    floatingIPHook:
      url: https://floating-ip.example.com/
      secretName: floating-ip
