apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: communities.metallb.io
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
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
    additionalPrinterColumns:
    - name: Communities
      type: string
      jsonPath: .spec.communities
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[0].reason
    - name: Message
      type: string
      jsonPath: .status.conditions[0].message
      priority: 10
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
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
            default:
              observedGeneration: -1
            description: Whether the controller accepted the resource.
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that the conditions describe, or -1 before the first report.
              conflictsWith:
                type: array
                description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
                maxItems: 16
                items:
                  type: string
              conditions:
                type: array
                description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
                items:
                  type: object
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  properties:
                    type:
                      type: string
                      description: Name of the condition.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                    status:
                      type: string
                      description: 'Whether the condition applies: True, False, or Unknown.'
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                    observedGeneration:
                      type: integer
                      description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
                      format: int64
                      minimum: 0
                    lastTransitionTime:
                      type: string
                      description: Time when the status of the condition last changed.
                      format: date-time
                    reason:
                      type: string
                      description: Machine-readable reason for the current status, in CamelCase.
                      minLength: 1
                      maxLength: 1024
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                    message:
                      type: string
                      description: Human-readable details about the current status. Can be empty.
                      maxLength: 32768
