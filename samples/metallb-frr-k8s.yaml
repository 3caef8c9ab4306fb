# Uses frr-k8s as the BGP backend.
apiVersion: metallb.io/v1beta1
kind: MetalLB
metadata:
  name: metallb
  namespace: metallb-system
spec:
  bgpBackend: frr-k8s
  frrk8sConfig:
    # Never accept routes to these networks from BGP peers. List your cluster's
    # Service and Pod CIDRs.
    alwaysBlock:
    - 10.96.0.0/12
    - 10.244.0.0/16
