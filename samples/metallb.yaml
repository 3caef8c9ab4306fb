# Deploys the controller and the speakers. The resource must be named "metallb"
# and must be in the operator's namespace.
apiVersion: metallb.io/v1beta1
kind: MetalLB
metadata:
  name: metallb
  namespace: metallb-system
