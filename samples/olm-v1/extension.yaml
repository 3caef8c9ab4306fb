# Replace the image with the catalog image that you built. See docs/installation/olm.md.
apiVersion: olm.operatorframework.io/v1
kind: ClusterCatalog
metadata:
  name: metallb
spec:
  source:
    type: Image
    image:
      ref: registry.example.org/metallb/metallb-catalog:v1.1.0
---
# Deleting this resource deletes MetalLB's CRDs, and with them all pools, advertisements and peers.
apiVersion: olm.operatorframework.io/v1
kind: ClusterExtension
metadata:
  name: metallb
spec:
  namespace: metallb-system
  # Defined in installer.yaml. operator-controller 1.11 and later ignore this field.
  serviceAccount:
    name: metallb-installer
  source:
    sourceType: Catalog
    catalog:
      packageName: metallb-operator
      channels: [stable]
      # Public catalogs offer upstream's operator under the same package name.
      selector:
        matchLabels:
          olm.operatorframework.io/metadata.name: metallb
