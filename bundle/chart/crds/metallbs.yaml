apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: metallbs.metallb.io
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
    kind: MetalLB
    listKind: MetalLBList
    plural: metallbs
    singular: metallb
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Available
      type: string
      jsonPath: .status.conditions[?(@.type=="Available")].status
    - name: Degraded
      type: string
      jsonPath: .status.conditions[?(@.type=="Degraded")].status
    - name: Progressing
      type: string
      jsonPath: .status.conditions[?(@.type=="Progressing")].status
    - name: Version
      type: string
      jsonPath: .status.extensions.version
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: The MetalLB resource instructs the operator to deploy the controller and the speakers. It must be named "metallb" and be in the operator's namespace. Deleting it removes these components, but keeps the pools, peers, and advertisements.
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
            description: Settings for the controller and the speakers. All fields are optional.
            default: {}
            x-kubernetes-validations:
            - rule: '!has(self.extensions) || !has(self.extensions.bfdScheduling) || self.extensions.bfdScheduling == ''Normal'' || !has(self.bgpBackend) || !self.bgpBackend.startsWith(''frr'')'
              message: extensions.bfdScheduling has no effect with an FRR backend; remove it, or set bgpBackend to native
            properties:
              image:
                type: string
                description: Deprecated and ignored. The operator's environment variables determine the images.
              nodeSelector:
                type: object
                description: Labels that a node must have to run a speaker. Only nodes that run a speaker can announce addresses. If omitted, speakers run on all Linux nodes whose taints they tolerate.
                nullable: true
                additionalProperties:
                  type: string
              speakerTolerations:
                type: array
                description: Additional tolerations for the speaker Pods. Speakers always tolerate the NoSchedule taints of control plane nodes.
                items:
                  type: object
                  properties:
                    key:
                      type: string
                      description: Taint key to tolerate. If the key is empty and the operator is "Exists", the toleration matches all taints.
                    operator:
                      type: string
                      description: 'How the taint''s value is compared: "Equal" (the default) or "Exists", which matches any value.'
                    value:
                      type: string
                      description: Taint value to tolerate. Must be empty if the operator is "Exists".
                    effect:
                      type: string
                      description: 'Taint effect to tolerate: NoSchedule, PreferNoSchedule, or NoExecute. If empty, all effects are tolerated.'
                    tolerationSeconds:
                      type: integer
                      description: Number of seconds that the Pod keeps running after the taint is added. Requires the NoExecute effect. If omitted, the taint is tolerated indefinitely.
                      format: int64
              logLevel:
                type: string
                description: 'Log level of the controller and the speakers: "all", "debug", "info", "warn", "error", or "none". Defaults to "info".'
                enum:
                - all
                - debug
                - info
                - warn
                - error
                - none
              controllerNodeSelector:
                type: object
                description: Labels that a node must have to run the controller. If omitted, the controller can run on any Linux node.
                nullable: true
                additionalProperties:
                  type: string
              controllerTolerations:
                type: array
                description: Tolerations for the controller Pods.
                items:
                  type: object
                  properties:
                    key:
                      type: string
                      description: Taint key to tolerate. If the key is empty and the operator is "Exists", the toleration matches all taints.
                    operator:
                      type: string
                      description: 'How the taint''s value is compared: "Equal" (the default) or "Exists", which matches any value.'
                    value:
                      type: string
                      description: Taint value to tolerate. Must be empty if the operator is "Exists".
                    effect:
                      type: string
                      description: 'Taint effect to tolerate: NoSchedule, PreferNoSchedule, or NoExecute. If empty, all effects are tolerated.'
                    tolerationSeconds:
                      type: integer
                      description: Number of seconds that the Pod keeps running after the taint is added. Requires the NoExecute effect. If omitted, the taint is tolerated indefinitely.
                      format: int64
              controllerConfig:
                type: object
                description: Scheduling, resource, and annotation settings for the controller Pods.
                nullable: true
                properties:
                  priorityClassName:
                    type: string
                    description: Name of the PriorityClass for the controller Pods. Defaults to system-cluster-critical if the namespace allows that class. To use no PriorityClass, set this field to an empty string.
                  runtimeClassName:
                    type: string
                    description: Name of the RuntimeClass for the controller Pods. If omitted, the default container runtime is used.
                  affinity:
                    type: object
                    description: Affinity rules for the controller Pods, in the same format as spec.affinity of a Pod.
                    nullable: true
                    properties:
                      nodeAffinity:
                        type: object
                        description: Rules that select nodes by their labels or fields.
                        nullable: true
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Weighted rules that the scheduler tries to satisfy. A Pod is still scheduled if no node satisfies them.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - preference
                              - weight
                              properties:
                                weight:
                                  type: integer
                                  description: Weight of this rule relative to the other preferred rules, from 1 to 100.
                                  format: int32
                                preference:
                                  type: object
                                  description: Requirements that a node must meet to receive the weight.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, DoesNotExist, Gt, or Lt.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, empty for Exists and DoesNotExist, and a single integer for Gt and Lt.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchFields:
                                      type: array
                                      description: Requirements on the fields of a node. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Node field that the requirement applies to. Only metadata.name is supported.
                                          operator:
                                            type: string
                                            description: 'How the node field is compared with the "values" field: In or NotIn.'
                                          values:
                                            type: array
                                            description: Value to compare the field with. The list must have exactly one entry.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                          requiredDuringSchedulingIgnoredDuringExecution:
                            type: object
                            description: Rules that must be satisfied for a Pod to be scheduled on a node. Running Pods are not evicted if the rules stop being satisfied.
                            nullable: true
                            x-kubernetes-map-type: atomic
                            required:
                            - nodeSelectorTerms
                            properties:
                              nodeSelectorTerms:
                                type: array
                                description: Sets of node requirements. A node must meet all requirements of at least one set.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, DoesNotExist, Gt, or Lt.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, empty for Exists and DoesNotExist, and a single integer for Gt and Lt.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchFields:
                                      type: array
                                      description: Requirements on the fields of a node. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Node field that the requirement applies to. Only metadata.name is supported.
                                          operator:
                                            type: string
                                            description: 'How the node field is compared with the "values" field: In or NotIn.'
                                          values:
                                            type: array
                                            description: Value to compare the field with. The list must have exactly one entry.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                      podAffinity:
                        type: object
                        description: Rules that place the Pods in the same topology domain as certain other Pods.
                        nullable: true
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Weighted rules that the scheduler tries to satisfy. A Pod is still scheduled if no node satisfies them.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - podAffinityTerm
                              - weight
                              properties:
                                weight:
                                  type: integer
                                  description: Weight of this rule relative to the other preferred rules, from 1 to 100.
                                  format: int32
                                podAffinityTerm:
                                  type: object
                                  description: The other Pods and the topology domain that this rule refers to.
                                  required:
                                  - topologyKey
                                  properties:
                                    topologyKey:
                                      type: string
                                      description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                    labelSelector:
                                      type: object
                                      description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaceSelector:
                                      type: object
                                      description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaces:
                                      type: array
                                      description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    matchLabelKeys:
                                      type: array
                                      description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    mismatchLabelKeys:
                                      type: array
                                      description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          requiredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Rules that must be satisfied for a Pod to be scheduled on a node. Running Pods are not evicted if the rules stop being satisfied.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - topologyKey
                              properties:
                                topologyKey:
                                  type: string
                                  description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                labelSelector:
                                  type: object
                                  description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaceSelector:
                                  type: object
                                  description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaces:
                                  type: array
                                  description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                matchLabelKeys:
                                  type: array
                                  description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                mismatchLabelKeys:
                                  type: array
                                  description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                      podAntiAffinity:
                        type: object
                        description: Rules that keep the Pods out of the topology domains of certain other Pods.
                        nullable: true
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Weighted rules that the scheduler tries to satisfy. A Pod is still scheduled if no node satisfies them.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - podAffinityTerm
                              - weight
                              properties:
                                weight:
                                  type: integer
                                  description: Weight of this rule relative to the other preferred rules, from 1 to 100.
                                  format: int32
                                podAffinityTerm:
                                  type: object
                                  description: The other Pods and the topology domain that this rule refers to.
                                  required:
                                  - topologyKey
                                  properties:
                                    topologyKey:
                                      type: string
                                      description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                    labelSelector:
                                      type: object
                                      description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaceSelector:
                                      type: object
                                      description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaces:
                                      type: array
                                      description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    matchLabelKeys:
                                      type: array
                                      description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    mismatchLabelKeys:
                                      type: array
                                      description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          requiredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Rules that must be satisfied for a Pod to be scheduled on a node. Running Pods are not evicted if the rules stop being satisfied.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - topologyKey
                              properties:
                                topologyKey:
                                  type: string
                                  description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                labelSelector:
                                  type: object
                                  description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaceSelector:
                                  type: object
                                  description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaces:
                                  type: array
                                  description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                matchLabelKeys:
                                  type: array
                                  description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                mismatchLabelKeys:
                                  type: array
                                  description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                  annotations:
                    type: object
                    description: Annotations to add to the controller Pods.
                    nullable: true
                    additionalProperties:
                      type: string
                  resources:
                    type: object
                    description: CPU and memory requests and limits for the controller container, in the same format as in a Pod. If omitted, the container has no limits. In that case, it requests 100m of CPU and 64Mi of memory if the Pod has a system-critical priority class.
                    nullable: true
                    properties:
                      claims:
                        type: array
                        description: Resource claims that the container uses, for dynamic resource allocation. Each entry must refer to a resource claim of the Pod.
                        nullable: true
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                        - name
                        items:
                          type: object
                          required:
                          - name
                          properties:
                            name:
                              type: string
                              description: Name of an entry in spec.resourceClaims of the Pod.
                            request:
                              type: string
                              description: Name of a request within the claim. If empty, the whole claim is used.
                      limits:
                        type: object
                        description: Maximum amount of each resource that the container can use, such as 200Mi for memory.
                        nullable: true
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      requests:
                        type: object
                        description: Amount of each resource to reserve for the container, such as 100m for cpu.
                        nullable: true
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
              speakerConfig:
                type: object
                description: Scheduling, resource, and annotation settings for the speaker Pods.
                nullable: true
                properties:
                  priorityClassName:
                    type: string
                    description: Name of the PriorityClass for the speaker Pods. Defaults to system-node-critical if the namespace allows that class. To use no PriorityClass, set this field to an empty string.
                  runtimeClassName:
                    type: string
                    description: Name of the RuntimeClass for the speaker Pods. If omitted, the default container runtime is used.
                  affinity:
                    type: object
                    description: Affinity rules for the speaker Pods, in the same format as spec.affinity of a Pod.
                    nullable: true
                    properties:
                      nodeAffinity:
                        type: object
                        description: Rules that select nodes by their labels or fields.
                        nullable: true
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Weighted rules that the scheduler tries to satisfy. A Pod is still scheduled if no node satisfies them.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - preference
                              - weight
                              properties:
                                weight:
                                  type: integer
                                  description: Weight of this rule relative to the other preferred rules, from 1 to 100.
                                  format: int32
                                preference:
                                  type: object
                                  description: Requirements that a node must meet to receive the weight.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, DoesNotExist, Gt, or Lt.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, empty for Exists and DoesNotExist, and a single integer for Gt and Lt.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchFields:
                                      type: array
                                      description: Requirements on the fields of a node. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Node field that the requirement applies to. Only metadata.name is supported.
                                          operator:
                                            type: string
                                            description: 'How the node field is compared with the "values" field: In or NotIn.'
                                          values:
                                            type: array
                                            description: Value to compare the field with. The list must have exactly one entry.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                          requiredDuringSchedulingIgnoredDuringExecution:
                            type: object
                            description: Rules that must be satisfied for a Pod to be scheduled on a node. Running Pods are not evicted if the rules stop being satisfied.
                            nullable: true
                            x-kubernetes-map-type: atomic
                            required:
                            - nodeSelectorTerms
                            properties:
                              nodeSelectorTerms:
                                type: array
                                description: Sets of node requirements. A node must meet all requirements of at least one set.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, DoesNotExist, Gt, or Lt.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, empty for Exists and DoesNotExist, and a single integer for Gt and Lt.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchFields:
                                      type: array
                                      description: Requirements on the fields of a node. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Node field that the requirement applies to. Only metadata.name is supported.
                                          operator:
                                            type: string
                                            description: 'How the node field is compared with the "values" field: In or NotIn.'
                                          values:
                                            type: array
                                            description: Value to compare the field with. The list must have exactly one entry.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                      podAffinity:
                        type: object
                        description: Rules that place the Pods in the same topology domain as certain other Pods.
                        nullable: true
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Weighted rules that the scheduler tries to satisfy. A Pod is still scheduled if no node satisfies them.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - podAffinityTerm
                              - weight
                              properties:
                                weight:
                                  type: integer
                                  description: Weight of this rule relative to the other preferred rules, from 1 to 100.
                                  format: int32
                                podAffinityTerm:
                                  type: object
                                  description: The other Pods and the topology domain that this rule refers to.
                                  required:
                                  - topologyKey
                                  properties:
                                    topologyKey:
                                      type: string
                                      description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                    labelSelector:
                                      type: object
                                      description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaceSelector:
                                      type: object
                                      description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaces:
                                      type: array
                                      description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    matchLabelKeys:
                                      type: array
                                      description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    mismatchLabelKeys:
                                      type: array
                                      description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          requiredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Rules that must be satisfied for a Pod to be scheduled on a node. Running Pods are not evicted if the rules stop being satisfied.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - topologyKey
                              properties:
                                topologyKey:
                                  type: string
                                  description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                labelSelector:
                                  type: object
                                  description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaceSelector:
                                  type: object
                                  description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaces:
                                  type: array
                                  description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                matchLabelKeys:
                                  type: array
                                  description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                mismatchLabelKeys:
                                  type: array
                                  description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                      podAntiAffinity:
                        type: object
                        description: Rules that keep the Pods out of the topology domains of certain other Pods.
                        nullable: true
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Weighted rules that the scheduler tries to satisfy. A Pod is still scheduled if no node satisfies them.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - podAffinityTerm
                              - weight
                              properties:
                                weight:
                                  type: integer
                                  description: Weight of this rule relative to the other preferred rules, from 1 to 100.
                                  format: int32
                                podAffinityTerm:
                                  type: object
                                  description: The other Pods and the topology domain that this rule refers to.
                                  required:
                                  - topologyKey
                                  properties:
                                    topologyKey:
                                      type: string
                                      description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                    labelSelector:
                                      type: object
                                      description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaceSelector:
                                      type: object
                                      description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                      x-kubernetes-map-type: atomic
                                      properties:
                                        matchExpressions:
                                          type: array
                                          description: Requirements on the labels of an object. All requirements must be met.
                                          x-kubernetes-list-type: atomic
                                          items:
                                            type: object
                                            required:
                                            - key
                                            - operator
                                            properties:
                                              key:
                                                type: string
                                                description: Label key that the requirement applies to.
                                              operator:
                                                type: string
                                                description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                              values:
                                                type: array
                                                description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                                x-kubernetes-list-type: atomic
                                                items:
                                                  type: string
                                        matchLabels:
                                          type: object
                                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                          additionalProperties:
                                            type: string
                                    namespaces:
                                      type: array
                                      description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    matchLabelKeys:
                                      type: array
                                      description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                    mismatchLabelKeys:
                                      type: array
                                      description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                          requiredDuringSchedulingIgnoredDuringExecution:
                            type: array
                            description: Rules that must be satisfied for a Pod to be scheduled on a node. Running Pods are not evicted if the rules stop being satisfied.
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required:
                              - topologyKey
                              properties:
                                topologyKey:
                                  type: string
                                  description: Node label that defines the topology domain, such as kubernetes.io/hostname. Nodes with the same value are in the same domain.
                                labelSelector:
                                  type: object
                                  description: Label selector for the other Pods. If omitted, the rule matches no Pods.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaceSelector:
                                  type: object
                                  description: Label selector for the namespaces of the other Pods, in addition to those listed in the "namespaces" field. An empty selector matches all namespaces.
                                  x-kubernetes-map-type: atomic
                                  properties:
                                    matchExpressions:
                                      type: array
                                      description: Requirements on the labels of an object. All requirements must be met.
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: object
                                        required:
                                        - key
                                        - operator
                                        properties:
                                          key:
                                            type: string
                                            description: Label key that the requirement applies to.
                                          operator:
                                            type: string
                                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                                          values:
                                            type: array
                                            description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
                                            x-kubernetes-list-type: atomic
                                            items:
                                              type: string
                                    matchLabels:
                                      type: object
                                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                                      additionalProperties:
                                        type: string
                                namespaces:
                                  type: array
                                  description: Namespaces of the other Pods. If both this field and namespaceSelector are omitted, the Pod's own namespace is used.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                matchLabelKeys:
                                  type: array
                                  description: Keys of labels whose values must be the same on the other Pods as on the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                mismatchLabelKeys:
                                  type: array
                                  description: Label keys for which the other Pods must not have the same value as the Pod being scheduled.
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                  annotations:
                    type: object
                    description: Annotations to add to the speaker Pods.
                    nullable: true
                    additionalProperties:
                      type: string
                  resources:
                    type: object
                    description: CPU and memory requests and limits for the speaker container, in the same format as in a Pod. If omitted, the container has no limits. In that case, it requests 100m of CPU and 64Mi of memory if the Pod has a system-critical priority class.
                    nullable: true
                    properties:
                      claims:
                        type: array
                        description: Resource claims that the container uses, for dynamic resource allocation. Each entry must refer to a resource claim of the Pod.
                        nullable: true
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                        - name
                        items:
                          type: object
                          required:
                          - name
                          properties:
                            name:
                              type: string
                              description: Name of an entry in spec.resourceClaims of the Pod.
                            request:
                              type: string
                              description: Name of a request within the claim. If empty, the whole claim is used.
                      limits:
                        type: object
                        description: Maximum amount of each resource that the container can use, such as 200Mi for memory.
                        nullable: true
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      requests:
                        type: object
                        description: Amount of each resource to reserve for the container, such as 100m for cpu.
                        nullable: true
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
              loadBalancerClass:
                type: string
                description: Load balancer class that MetalLB handles, such as example.com/metallb. If set, MetalLB handles only Services with this value in spec.loadBalancerClass. If omitted, it handles only Services that have no class.
                pattern: ^([a-z0-9A-Z]([\w.\-]*[a-z0-9A-Z])?/)?[a-z0-9A-Z]([\w.\-]*[a-z0-9A-Z])?$
              bgpBackend:
                type: string
                description: 'BGP implementation to use: "native" (built into the speaker), "frr" (FRR in the speaker Pod), "frr-k8s" (deployed by the operator), or "frr-k8s-external" (deployed separately). If omitted, existing speakers keep their backend. New installations use "native", or "frr-k8s-external" if the operator runs with DEPLOY_FRRK8S_FROM_CNO set to true.'
              speakerGratuitousARPInterval:
                type: string
                description: Interval at which speakers repeat gratuitous ARP and unsolicited NDP messages for each address, as a duration such as 60s. If omitted or 0, the messages are not repeated periodically.
              frrk8sConfig:
                type: object
                description: Settings for the frr-k8s and frr-k8s-external backends.
                nullable: true
                properties:
                  alwaysBlock:
                    type: array
                    description: CIDR blocks to protect, such as the Pod and Service networks. The frr-k8s daemons never accept routes to these blocks from a peer. Applies only if bgpBackend is "frr-k8s".
                    items:
                      type: string
                  namespace:
                    type: string
                    description: Namespace that frr-k8s runs in if bgpBackend is "frr-k8s-external". Required for that backend, unless the operator has the FRRK8S_EXTERNAL_NAMESPACE environment variable.
                  secretPassthrough:
                    type: boolean
                    description: Whether to pass the passwordSecret reference of a BGPPeer to frr-k8s instead of the password itself. The Secret must then exist in the namespace of frr-k8s. Applies only if bgpBackend is "frr-k8s-external". Defaults to false.
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                x-kubernetes-validations:
                - rule: '!has(self.speakers) || self.speakers == ''Enabled'' || !has(self.failover) || ( (!has(self.failover.detection) || self.failover.detection == ''Standard'') && (!has(self.failover.serviceProbes) || self.failover.serviceProbes == ''Enabled'') && (!has(self.failover.failedNodePods) || self.failover.failedNodePods == ''Keep'') && (!has(self.failover.drainOn) || size(self.failover.drainOn) == 0))'
                  message: failover has no effect if speakers is Disabled; remove one of the fields
                - rule: '!has(self.speakers) || self.speakers == ''Enabled'' || !has(self.icmpReplies) || self.icmpReplies == ''Disabled'''
                  message: icmpReplies has no effect if speakers is Disabled; remove one of the fields
                - rule: '!has(self.speakers) || self.speakers == ''Enabled'' || !has(self.returnPaths) || !has(self.returnPaths.mode) || self.returnPaths.mode == ''Disabled'''
                  message: returnPaths has no effect if speakers is Disabled; remove one of the fields
                - rule: '!has(self.speakers) || self.speakers == ''Enabled'' || !has(self.bfdScheduling) || self.bfdScheduling == ''Normal'''
                  message: bfdScheduling has no effect if speakers is Disabled; remove one of the fields
                properties:
                  failover:
                    type: object
                    description: When traffic moves away from a node, and what happens to its Pods and connections. Changing any of these settings except failedNodePods restarts the speakers.
                    nullable: true
                    x-kubernetes-validations:
                    - rule: '!has(self.failedNodePods) || self.failedNodePods == ''Keep'' || !has(self.detection) || self.detection != ''GossipOnly'''
                      message: failedNodePods has no effect if detection is GossipOnly; set detection to Standard or Fast
                    properties:
                      detection:
                        type: string
                        description: How quickly speakers detect a failed node. With "Standard" (the default), layer 2 addresses stay on a node through 3 seconds of silence and move within 4 seconds of a crash, or after about 6 seconds while upstream MetalLB speakers are running. With "Fast", detection takes less than 1 second, but half a second of packet loss can move addresses, and gossip traffic is about four times as high. With "GossipOnly", detection takes about 6 seconds and addresses move whenever a speaker restarts, as in upstream MetalLB.
                        enum:
                        - Standard
                        - Fast
                        - GossipOnly
                      serviceProbes:
                        type: string
                        description: 'Whether speakers send a few TCP SYNs to Services through a node that has just returned, whose speaker is down or unreachable, or that is NetworkUnavailable: "Enabled" (the default) or "Disabled". The results only delay moves of addresses, and healthy nodes are never probed. With "Disabled", a node keeps its layer 2 addresses for up to 30 seconds while its speaker restarts, and addresses move without delay in the other cases.'
                        enum:
                        - Enabled
                        - Disabled
                      failedNodePods:
                        type: string
                        description: What happens to the Pods of a failed node. With "Keep", they remain Service endpoints for the 40 to 50 seconds that Kubernetes takes to detect the failure. With "MarkNotReady", the controller sets their Ready condition to False about 1 second after a majority of the speakers have detected the failure. It marks only the Pods of ReplicaSets and DaemonSets, unless they have the annotation metallb.io/keep-ready. If omitted, Pods are marked only with OVN-Kubernetes or Cilium's kube-proxy replacement, and only if they are behind one of MetalLB's Services with the external traffic policy Cluster and have no persistent volume or host path. Marking requires Kubernetes 1.30 or later and at least three nodes, and cannot be combined with GossipOnly detection.
                        enum:
                        - Keep
                        - MarkNotReady
                      connections:
                        type: string
                        description: 'How speakers protect connections during a failover: "Handover" (the default) or "Reset". With "Handover", open TCP connections survive when an address moves or a router rehashes its ECMP flows, and new connections avoid the Pods of a failed node before Kubernetes detects the failure. Speakers use nftables rules for this, and have the NET_ADMIN capability unless admission rejects it. Where these features cannot work, they stay inactive. "Reset" turns both features off, so the speakers do not need NET_ADMIN. With "Reset", Pods are marked as not ready only if failedNodePods requests it.'
                        enum:
                        - Handover
                        - Reset
                      drainOn:
                        type: array
                        description: Node states that move layer 2 addresses and BGP routes away from a node, provided that another eligible node exists. "Cordoned" means that the node is unschedulable. "OutOfService" means that the node has the node.kubernetes.io/out-of-service taint. "MaintenancePlanned", "DrainInProgress", "Drained", "MaintenanceInProgress" and "GracefulNodeShutdownInProgress" are Node conditions and require Kubernetes 1.37 or later. If omitted, none of these states has an effect.
                        nullable: true
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          enum:
                          - Cordoned
                          - OutOfService
                          - MaintenancePlanned
                          - DrainInProgress
                          - Drained
                          - MaintenanceInProgress
                          - GracefulNodeShutdownInProgress
                  sidecarResources:
                    type: object
                    description: CPU and memory requests and limits for each additional container of the frr and frr-k8s backends, in the same format as in a Pod. Applies to FRR, its sidecars, the init containers, and the status cleaner. Set this field if a ResourceQuota requires limits. If omitted, these containers have no limits.
                    nullable: true
                    properties:
                      claims:
                        type: array
                        description: Resource claims that the container uses, for dynamic resource allocation. Each entry must refer to a resource claim of the Pod.
                        nullable: true
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                        - name
                        items:
                          type: object
                          required:
                          - name
                          properties:
                            name:
                              type: string
                              description: Name of an entry in spec.resourceClaims of the Pod.
                            request:
                              type: string
                              description: Name of a request within the claim. If empty, the whole claim is used.
                      limits:
                        type: object
                        description: Maximum amount of each resource that the container can use, such as 200Mi for memory.
                        nullable: true
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      requests:
                        type: object
                        description: Amount of each resource to reserve for the container, such as 100m for cpu.
                        nullable: true
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                  bfdScheduling:
                    type: string
                    description: 'CPU scheduling policy of the speaker''s BFD thread: "Normal" (the default) or "Realtime". With "Realtime", BFD takes priority over ordinary processes, which prevents false failure detections on busy nodes with short BFD intervals. "Realtime" also adds the SYS_NICE capability to the speakers. Supported by the native backend only.'
                    enum:
                    - Normal
                    - Realtime
                  icmpReplies:
                    type: string
                    description: 'Experimental. Whether announced addresses reply like host addresses: "Disabled" (the default) or "Enabled". If enabled, an address responds to ping while one of its Services is working, and rejects connections to ports that no Service uses. Each speaker then maintains the nftables table "inet metallb" and has the NET_ADMIN capability. Not supported with kube-proxy in IPVS mode.'
                    enum:
                    - Disabled
                    - Enabled
                  returnPaths:
                    type: object
                    description: Experimental. Policy routing that sends replies through the router that delivered the request. Change the marks, tables and priorities only if other software on the nodes uses the same values.
                    nullable: true
                    x-kubernetes-validations:
                    - rule: (has(self.mode) && self.mode == 'Enabled') || !(has(self.firstMarkBit) || has(self.firstTable) || has(self.firstRulePriority))
                      message: firstMarkBit, firstTable and firstRulePriority have no effect unless mode is Enabled; set mode, or remove them
                    properties:
                      mode:
                        type: string
                        description: 'Whether speakers apply spec.extensions.returnPath of L2Advertisements and BGPPeers: "Disabled" (the default) or "Enabled". If enabled, each speaker maintains nftables rules, routes and routing rules, and has the NET_ADMIN capability. Requires kube-proxy in nftables or iptables mode, or OVN-Kubernetes.'
                        enum:
                        - Disabled
                        - Enabled
                      firstMarkBit:
                        type: integer
                        description: Lowest of the five consecutive bits that are used in the packet mark and the conntrack mark, from 0 to 27. Defaults to 2, which is the mask 0x7c, or to 24 with OVN-Kubernetes.
                        format: int32
                        minimum: 0
                        maximum: 27
                      firstTable:
                        type: integer
                        description: First of 15 consecutive routing tables, one for each gateway of an IP family. From 256 to 2147483647. Defaults to 20100.
                        format: int32
                        minimum: 256
                        maximum: 2147483647
                      firstRulePriority:
                        type: integer
                        description: First of the two consecutive priorities of the routing rules, from 1 to 32764. The rules must come after the rule for the local table. Defaults to 300.
                        format: int32
                        minimum: 1
                        maximum: 32764
                  speakers:
                    type: string
                    description: 'Whether the operator deploys speakers: "Enabled" (the default) or "Disabled". Without speakers, MetalLB only assigns addresses, and other software such as Calico must announce them.'
                    enum:
                    - Enabled
                    - Disabled
                  speakerLabels:
                    type: object
                    description: Additional labels for the speaker Pods. The labels "app" and "component" cannot be changed.
                    nullable: true
                    additionalProperties:
                      type: string
                  controllerLabels:
                    type: object
                    description: Additional labels for the controller Pods. The labels "app" and "component" cannot be changed.
                    nullable: true
                    additionalProperties:
                      type: string
                  exclusionLabelPolicy:
                    type: string
                    description: 'How speakers treat the node label node.kubernetes.io/exclude-from-external-load-balancers, which kubeadm and Talos add to control plane nodes. With "Honor" (the default), labeled nodes do not announce addresses. With "Ignore", the label has no effect. The default has one exception: if this field is omitted and all nodes are labeled control plane nodes when the speakers are first deployed, control plane nodes announce, even after workers have joined. If the operator runs with IGNORE_EXCLUDE_LB=true, the default is "Ignore" instead.'
                    enum:
                    - Honor
                    - Ignore
                  excludedInterfaces:
                    type: array
                    description: Regular expressions for network interfaces on which speakers never announce in layer 2 mode, such as "^wg" or "^eth1$". An expression can match any part of the name. The list is added to the default list, which covers the loopback interface and the interfaces of containers and virtual machines. Changing the list restarts the speakers.
                    items:
                      type: string
                      minLength: 1
          status:
            type: object
            description: State of the installation, as reported by the operator.
            default:
              observedGeneration: -1
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that the status describes, or -1 if the operator has not processed the resource yet. Helm and Flux wait until it equals the current generation.
              extensions:
                type: object
                description: The release that is fully rolled out. After an upgrade or a rollback, it appears only when the controller and the speakers on all ready nodes have been replaced and are ready.
                properties:
                  version:
                    type: string
                    description: Version of the operator that has completed the rollout, as MAJOR.MINOR.PATCH.
                  image:
                    type: string
                    description: Image of the speakers, or of the controller if the speakers are disabled.
                  operatorRevision:
                    type: string
                    description: The label pod-template-hash of the last operator Pod that has completed a rollout. It changes with the image and with the environment variables of the operator.
              conditions:
                type: array
                description: 'Conditions of the installation: Available (all components are ready), Progressing (a rollout is in progress), Degraded (a problem needs attention), Upgradeable (the components are ready and not degraded), Reconciling (the operator is still working toward the spec), Stalled (the rollout cannot finish without your intervention), and PlatformSupported (the cluster meets MetalLB''s requirements).'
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
