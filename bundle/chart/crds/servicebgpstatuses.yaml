apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicebgpstatuses.metallb.io
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    kind: ServiceBGPStatus
    listKind: ServiceBGPStatusList
    plural: servicebgpstatuses
    singular: servicebgpstatus
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Node
      type: string
      jsonPath: .status.node
    - name: Service Name
      type: string
      jsonPath: .status.serviceName
    - name: Service Namespace
      type: string
      jsonPath: .status.serviceNamespace
    schema:
      openAPIV3Schema:
        type: object
        description: ServiceBGPStatus lists the BGP peers to which one node advertises a Service. Speakers create it in MetalLB's namespace. Do not edit this resource.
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
            description: Reserved for future use. This kind only reports a status.
          status:
            type: object
            description: The Service, the node that advertises it, and the peers that it is advertised to.
            properties:
              node:
                type: string
                description: Name of the node that advertises the Service. This field is immutable.
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: Value is immutable
              serviceName:
                type: string
                description: Name of the Service. This field is immutable.
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: Value is immutable
              serviceNamespace:
                type: string
                description: Namespace of the Service. This field is immutable.
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: Value is immutable
              peers:
                type: array
                description: Names of the BGPPeers that the node advertises the Service to, in alphabetical order.
                items:
                  type: string
