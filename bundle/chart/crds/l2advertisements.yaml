apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: l2advertisements.metallb.io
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
    kind: L2Advertisement
    listKind: L2AdvertisementList
    plural: l2advertisements
    singular: l2advertisement
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: IPAddressPools
      type: string
      jsonPath: .spec.ipAddressPools
    - name: IPAddressPool Selectors
      type: string
      jsonPath: .spec.ipAddressPoolSelectors
    - name: Interfaces
      type: string
      jsonPath: .spec.interfaces
    - name: Node Selectors
      type: string
      jsonPath: .spec.nodeSelectors
      priority: 10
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
        description: L2Advertisement announces the assigned addresses of IPAddressPools on the local network, using ARP for IPv4 and NDP for IPv6. One node at a time receives the traffic for each address.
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
            description: Which addresses are announced, from which nodes, and on which interfaces. An empty spec announces all pools and makes all nodes and interfaces eligible.
            default: {}
            properties:
              ipAddressPools:
                type: array
                description: Names of the IPAddressPools to advertise. If both this field and ipAddressPoolSelectors are empty, all pools are advertised.
                items:
                  type: string
              ipAddressPoolSelectors:
                type: array
                description: Label selectors for the IPAddressPools to advertise, in addition to the pools in ipAddressPools. A pool must match at least one selector. If both fields are empty, all pools are advertised.
                items:
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                      additionalProperties:
                        type: string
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
              nodeSelectors:
                type: array
                description: Label selectors for the nodes that can announce the addresses. A node must match at least one selector. If empty, all nodes that run a speaker are eligible.
                items:
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                      additionalProperties:
                        type: string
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
              interfaces:
                type: array
                description: Names of the network interfaces to announce on, such as eth1. If empty, all interfaces are used, except those that the speaker excludes, such as container interfaces.
                items:
                  type: string
              serviceSelectors:
                type: array
                description: Label selectors for the Services to announce. A Service must match at least one selector. If empty, all Services with an address from the selected pools are announced.
                items:
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                      additionalProperties:
                        type: string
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
              preferredNodeSelectors:
                type: array
                description: Preferences for the node that announces an address. A node's score is the sum of the weights of the entries that match it. Eligible nodes with the highest score are chosen first. Other eligible nodes remain available for failover.
                items:
                  type: object
                  required:
                  - weight
                  - preference
                  properties:
                    weight:
                      type: integer
                      description: Weight to add to the score of each matching node, from 1 to 100.
                      format: int32
                      minimum: 1
                      maximum: 100
                    preference:
                      type: object
                      description: Label selector for the nodes that receive the weight. An empty selector matches all nodes.
                      x-kubernetes-map-type: atomic
                      properties:
                        matchLabels:
                          type: object
                          description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                          additionalProperties:
                            type: string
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
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                properties:
                  duplicateAddressDetection:
                    type: string
                    description: 'Whether to check for other hosts that use a newly assigned address before the address is announced: "Enabled" (the default) or "Disabled". The check takes about 0.3 seconds and does not delay failover.'
                    enum:
                    - Enabled
                    - Disabled
                  placement:
                    type: string
                    description: How addresses are distributed among nodes. With "Hash" (the default), a hash determines the node, as in upstream MetalLB, so a node that recovers takes its addresses back. With "Balanced", a new address goes to the node that has the fewest addresses, and stays there until the node fails or is drained, or until you run "metallb rebalance". "Balanced" is experimental, and takes effect only when all speakers support it.
                    enum:
                    - Hash
                    - Balanced
                  onRestart:
                    type: string
                    description: What happens to a node's addresses while its speaker restarts. With "Keep" (the default), the addresses stay on the node and another node responds to ARP and NDP requests on its behalf, so connections stay open. With "Move", the addresses fail over to another node. Use "Move" if your switches use dynamic ARP inspection.
                    enum:
                    - Keep
                    - Move
                  addressResolution:
                    type: string
                    description: 'Whether nodes respond to ARP and NDP requests for the addresses: "Enabled" (the default) or "Disabled". Use "Disabled" together with floatingIPHook in cloud networks that do not learn addresses from ARP.'
                    enum:
                    - Enabled
                    - Disabled
                  returnPath:
                    type: object
                    description: Experimental. Path of the replies to requests that arrive on the network that the addresses are announced on. If omitted, replies follow the routing table of the node. Takes effect only if spec.extensions.returnPaths.mode is Enabled in the MetalLB resource.
                    nullable: true
                    properties:
                      gateways:
                        type: array
                        description: Routers that replies are sent through, each with the prefix length of its subnet, such as "10.50.0.1/24". At most one per IP family. If the nodes have no address in the subnet, list the interface in spec.interfaces.
                        maxItems: 2
                        items:
                          type: string
                  floatingIPHook:
                    type: object
                    description: Experimental. HTTPS endpoint that MetalLB calls whenever an address is assigned or moves to a different node. Use this in cloud networks where only the provider's API can move an address.
                    nullable: true
                    required:
                    - url
                    properties:
                      url:
                        type: string
                        description: URL to call, such as https://floating-ip.example.org/move. Must use HTTPS and must not contain a user name or password.
                        pattern: ^https://[^/]
                        maxLength: 2048
                      secretName:
                        type: string
                        description: Name of a Secret of the type metallb.io/floating-ip-hook in MetalLB's namespace. Its key url must contain the URL of this hook. The optional key ca.crt contains the CA certificates to trust instead of the default ones. Every other key is sent as an HTTP header, such as Authorization.
          status:
            type: object
            default:
              observedGeneration: -1
            description: Whether the controller accepted the resource, and the results of the calls to spec.extensions.floatingIPHook.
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
              extensions:
                type: object
                description: Status information that upstream MetalLB does not report.
                properties:
                  floatingIPs:
                    type: array
                    description: State of the most recent floatingIPHook call for each address.
                    items:
                      type: object
                      required:
                      - address
                      - node
                      - number
                      - state
                      properties:
                        address:
                          type: string
                          description: IP address that the call moves.
                        node:
                          type: string
                          description: Name of the node that the address is being moved to.
                        previousNode:
                          type: string
                          description: Name of the node that previously held this address, as last accepted by the endpoint.
                        number:
                          type: integer
                          description: Sequence number that increases each time the address moves to a different node. The endpoint can use it to discard outdated requests.
                          format: int64
                        state:
                          type: string
                          description: 'State of the call: "Calling" while the controller is still trying to call the endpoint, or "Accepted" after the endpoint has accepted the move.'
                          enum:
                          - Calling
                          - Accepted
                        message:
                          type: string
                          description: Reason why the most recent call failed.
