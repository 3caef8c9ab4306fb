apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: communities.metallb.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: metallb.io
  names:
    kind: Community
    listKind: CommunityList
    plural: communities
    singular: community
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    schema:
      openAPIV3Schema:
        type: object
        description: Community defines names for BGP community values. A BGPAdvertisement can use these names in spec.communities.
        properties:
          apiVersion:
            type: string
            description: API group and version of this object's schema.
          kind:
            type: string
            description: Kind of this object, in CamelCase.
          metadata:
            type: object
          spec:
            type: object
            description: Community names that this resource defines.
            default: {}
            properties:
              communities:
                type: array
                description: List of names, each with the community value that it represents.
                items:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name to use in a BGPAdvertisement, such as "no-advertise". Must be unique across all Community resources.
                    value:
                      type: string
                      description: A standard community, such as 65535:65282, or a large community, such as large:64512:1:2.
          status:
            type: object
            description: Reserved for future use. MetalLB does not write a status for this kind.
