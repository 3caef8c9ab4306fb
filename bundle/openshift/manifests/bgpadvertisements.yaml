apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bgpadvertisements.metallb.io
spec:
  group: metallb.io
  names:
    categories: [metallb-config]
    kind: BGPAdvertisement
    listKind: BGPAdvertisementList
    plural: bgpadvertisements
    singular: bgpadvertisement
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
    - name: Peers
      type: string
      jsonPath: .spec.peers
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
        description: >-
          BGPAdvertisement advertises the assigned addresses of IPAddressPools to BGP peers and sets the attributes of
          the routes.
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
            description: >-
              Which addresses are advertised, from which nodes, to which peers, and with which attributes. An empty spec
              advertises all pools from all nodes to all peers.
            default: {}
            x-kubernetes-validations:
            - rule: >-
                !has(self.serviceSelectors) || size(self.serviceSelectors) == 0 ||
                ((!has(self.aggregationLength) || self.aggregationLength == 32) &&
                (!has(self.aggregationLengthV6) || self.aggregationLengthV6 == 128))
              message: serviceSelectors and aggregationLength are mutually exclusive
            properties:
              aggregationLength:
                type: integer
                description: >-
                  Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route
                  per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must
                  not be larger than the pool's CIDR block.
                format: int32
                minimum: 1
                default: 32
              aggregationLengthV6:
                type: integer
                description: >-
                  Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route
                  per address. The resulting prefix must not be larger than the pool's CIDR block.
                format: int32
                default: 128
              localPref:
                type: integer
                description: >-
                  BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to
                  iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
                format: int64
                minimum: 0
                maximum: 4294967295
              asPathPrepend:
                type: integer
                description: >-
                  Number of extra times to prepend the local ASN to the AS path, up to 10. Routers prefer shorter
                  paths, so use this to mark a backup site. Applies to eBGP sessions only. The frr-k8s backends require
                  frr-k8s 0.0.27 or later. A value of 0 is the same as omitting the field.
                format: int32
                minimum: 0
                maximum: 10
              communities:
                type: array
                description: >-
                  BGP communities to attach to the routes. Each entry is a standard community, such as 64512:7, a large
                  community, such as large:64512:1:2, or a name that is defined in a Community resource.
                items:
                  type: string
              ipAddressPools:
                type: array
                description: >-
                  Names of the IPAddressPools to advertise. If both this field and ipAddressPoolSelectors are empty, all
                  pools are advertised.
                items:
                  type: string
              ipAddressPoolSelectors:
                type: array
                description: >-
                  Label selectors for the IPAddressPools to advertise, in addition to the pools in ipAddressPools. A
                  pool must match at least one selector. If both fields are empty, all pools are advertised.
                items:
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      description: >-
                        Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must
                        match.
                      additionalProperties:
                        type: string
                    matchExpressions:
                      type: array
                      description: Requirements on the labels of an object. All requirements must be met.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            type: string
                            description: Label key that the requirement applies to.
                          operator:
                            type: string
                            description: >-
                              How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.
                          values:
                            type: array
                            description: >-
                              Label values to compare with. Required for In and NotIn, and must be empty for Exists and
                              DoesNotExist.
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
              nodeSelectors:
                type: array
                description: >-
                  Label selectors for the nodes that advertise the routes. A node must match at least one selector. If
                  empty, all nodes that run a speaker are eligible.
                items:
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      description: >-
                        Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must
                        match.
                      additionalProperties:
                        type: string
                    matchExpressions:
                      type: array
                      description: Requirements on the labels of an object. All requirements must be met.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            type: string
                            description: Label key that the requirement applies to.
                          operator:
                            type: string
                            description: >-
                              How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.
                          values:
                            type: array
                            description: >-
                              Label values to compare with. Required for In and NotIn, and must be empty for Exists and
                              DoesNotExist.
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
              peers:
                type: array
                description: Names of the BGPPeers that receive the routes. If empty, all peers receive them.
                items:
                  type: string
              serviceSelectors:
                type: array
                description: >-
                  Label selectors for the Services to advertise. A Service must match at least one selector. If empty,
                  all Services with an address from the selected pools are advertised. Cannot be combined with route
                  aggregation (aggregationLength or aggregationLengthV6).
                items:
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      description: >-
                        Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must
                        match.
                      additionalProperties:
                        type: string
                    matchExpressions:
                      type: array
                      description: Requirements on the labels of an object. All requirements must be met.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            type: string
                            description: Label key that the requirement applies to.
                          operator:
                            type: string
                            description: >-
                              How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.
                          values:
                            type: array
                            description: >-
                              Label values to compare with. Required for In and NotIn, and must be empty for Exists and
                              DoesNotExist.
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                properties:
                  med:
                    type: integer
                    description: >-
                      BGP MULTI_EXIT_DISC (MED) attribute of the routes. Among routes from the same AS, routers prefer
                      the lowest value. If omitted, MetalLB does not set a MED. Not supported by the frr-k8s backends.
                    format: int64
                    minimum: 0
                    maximum: 4294967295
                  linkBandwidth:
                    type: string
                    description: >-
                      Source of the link bandwidth extended community, which routers use for weighted ECMP. With "None"
                      (the default), routes do not carry the community. With "Endpoints", the bandwidth is proportional
                      to the number of ready endpoints on the node. "Endpoints" applies only to Services with the Local
                      external traffic policy, cannot be combined with route aggregation, and is not supported by the
                      frr-k8s backends.
                    enum: [None, Endpoints]
                  maxNextHops:
                    type: integer
                    description: >-
                      Maximum number of nodes that advertise each Service. Use this if the router limits the number of
                      ECMP paths. If omitted, all eligible nodes advertise the Service. Cannot be combined with route
                      aggregation.
                    format: int32
                    minimum: 1
                    maximum: 2147483647
                  extendedCommunities:
                    type: array
                    description: >-
                      BGP extended communities to attach to the routes. Each entry is a route target, such as
                      rt:64512:7, or a site of origin, such as soo:192.0.2.1:7. Not supported by the frr-k8s backends.
                    items:
                      type: string
          status:
            type: object
            default: {observedGeneration: -1}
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
                description: >-
                  Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message
                  explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is
                  True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [lastTransitionTime, message, reason, status, type]
                  properties:
                    type:
                      type: string
                      description: Name of the condition.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                    status:
                      type: string
                      description: >-
                        Whether the condition applies: True, False, or Unknown.
                      enum: ["True", "False", Unknown]
                    observedGeneration:
                      type: integer
                      description: >-
                        The metadata.generation that the condition is based on. If it is lower than the current
                        generation, the condition is out of date.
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
