apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: frrk8sconfigurations.frrk8s.metallb.io
spec:
  group: frrk8s.metallb.io
  names:
    kind: FRRK8sConfiguration
    listKind: FRRK8sConfigurationList
    plural: frrk8sconfigurations
    singular: frrk8sconfiguration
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
        description: >-
          FRRK8sConfiguration holds settings for the frr-k8s daemons. It is used only with the frr-k8s backends.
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
            description: Settings for the frr-k8s daemons.
            x-kubernetes-preserve-unknown-fields: true
            properties:
              logLevel:
                type: string
                description: >-
                  Log level of the frr-k8s daemons: "all", "debug", "info", "warn", "error", or "none".
          status:
            type: object
            description: Reserved for future use. MetalLB does not write a status for this kind.
