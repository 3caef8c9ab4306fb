# Replace the image with the catalog image that you built. See docs/installation/olm.md.
apiVersion: operators.coreos.com/v1alpha1
kind: CatalogSource
metadata:
  name: metallb
  namespace: metallb-system
spec:
  displayName: MetalLB in Swift
  sourceType: grpc
  image: registry.example.org/metallb/metallb-catalog:v1.1.0
  grpcPodConfig:
    securityContextConfig: restricted
