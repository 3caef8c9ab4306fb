apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicel2statuses.metallb.io
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    kind: ServiceL2Status
    listKind: ServiceL2StatusList
    plural: servicel2statuses
    singular: servicel2status
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Allocated Node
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
        description: ServiceL2Status reports the node that announces a Service in layer 2 mode. Speakers create it in MetalLB's namespace. Do not edit this resource.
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
            description: The Service, the node that announces it, and details of the announcement.
            properties:
              node:
                type: string
                description: Name of the node that announces the Service. This field is immutable.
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
              interfaces:
                type: array
                description: Network interfaces that the Service is announced on. Omitted if the announcement is not limited to specific interfaces.
                items:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name of the network interface.
              extensions:
                type: object
                description: Status information that upstream MetalLB does not report.
                properties:
                  conflicts:
                    type: array
                    description: Addresses of the Service that another host on the network also uses.
                    items:
                      type: object
                      required:
                      - address
                      - macAddress
                      - announced
                      properties:
                        address:
                          type: string
                          description: IP address that is in conflict.
                        macAddress:
                          type: string
                          description: MAC address of the conflicting host.
                        interface:
                          type: string
                          description: Network interface on which the conflicting host was detected.
                        announced:
                          type: boolean
                          description: True if the node continues to announce the address despite the conflict. False if the conflict was detected before the address was first announced.
                  previous:
                    type: object
                    description: Most recent move of the Service to this node. Omitted if no other node announced the Service before.
                    required:
                    - node
                    - moveTime
                    - cause
                    properties:
                      node:
                        type: string
                        description: Name of the node that previously announced the Service.
                      moveTime:
                        type: string
                        description: Time when this node took over.
                        format: date-time
                      cause:
                        type: string
                        description: 'Reason for the move: Death (the previous node failed), Shutdown (its speaker shut down), Drain (it was drained), Configuration (the configuration, labels, interfaces, or endpoints changed, or a user rebalanced the addresses), or Start (this node''s speaker started and took the address back).'
                      maxDowntime:
                        type: string
                        description: Upper bound on how long the Service went unannounced, as a duration such as 740ms. It is measured from the last contact with the previous node.
                  addresses:
                    type: array
                    description: Addresses of the Service that this node owns. Reported only if placement is "Balanced", and only for Services that have several addresses per IP family. If omitted, the node owns all addresses of the Service.
                    items:
                      type: object
                      required:
                      - address
                      - term
                      properties:
                        address:
                          type: string
                          description: IP address that this node owns.
                        term:
                          type: integer
                          description: Counter that increases each time the address gets a new owner. If two nodes claim the same address, the node with the higher term owns it.
                          format: int64
                  announced:
                    type: boolean
                    description: False if the node still owns the addresses but is not currently announcing any of them.
