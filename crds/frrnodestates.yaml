apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: frrnodestates.frrk8s.metallb.io
spec:
  group: frrk8s.metallb.io
  names:
    kind: FRRNodeState
    listKind: FRRNodeStateList
    plural: frrnodestates
    singular: frrnodestate
  scope: Cluster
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
          FRRNodeState reports the state of FRR on one node and has the same name as that node. It is created by the
          frr-k8s daemon. Do not edit this resource.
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
            description: Running configuration of FRR and the result of the last attempt to change it.
            x-kubernetes-preserve-unknown-fields: true
            properties:
              runningConfig:
                type: string
                description: Configuration that FRR is currently running, in the syntax of frr.conf.
              lastConversionResult:
                type: string
                description: >-
                  Result of the last attempt to merge the node's FRRConfigurations into an FRR configuration. The value
                  is "success" or an error message.
              lastReloadResult:
                type: string
                description: >-
                  Result of the last attempt to load the configuration into FRR. The value is "success" or an error
                  message.
