apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ipaddresspools.metallb.io
spec:
  group: metallb.io
  names:
    categories: [metallb-config]
    kind: IPAddressPool
    listKind: IPAddressPoolList
    plural: ipaddresspools
    singular: ipaddresspool
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Auto Assign
      type: boolean
      jsonPath: .spec.autoAssign
    - name: Avoid Buggy IPs
      type: boolean
      jsonPath: .spec.avoidBuggyIPs
    - name: Addresses
      type: string
      jsonPath: .spec.addresses
    - name: Assigned IPv4
      type: integer
      jsonPath: .status.assignedIPv4
    - name: Available IPv4
      type: integer
      jsonPath: .status.availableIPv4
    - name: Assigned IPv6
      type: integer
      jsonPath: .status.assignedIPv6
    - name: Available IPv6
      type: integer
      jsonPath: .status.availableIPv6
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
          IPAddressPool defines the IP addresses that MetalLB can assign to LoadBalancer Services. The addresses become
          reachable only if an L2Advertisement or a BGPAdvertisement selects the pool.
        required: [spec]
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
            description: Addresses of the pool and the Services that can use them.
            required: [addresses]
            properties:
              addresses:
                type: array
                description: >-
                  IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive
                  range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
                items:
                  type: string
              autoAssign:
                type: boolean
                description: >-
                  Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address
                  from this pool only if it requests the pool or one of its addresses. Defaults to true.
                default: true
              avoidBuggyIPs:
                type: boolean
                description: >-
                  Whether to skip IPv4 addresses that end in .0 or .255, which some network devices drop. Defaults to
                  false.
                default: false
              serviceAllocation:
                type: object
                description: >-
                  Restricts the pool to certain namespaces or Services and sets its priority among matching pools. A
                  Service must satisfy both the namespace and the Service restrictions. Among the pools that match a
                  Service, those that set this field are tried first. If omitted, any Service can use the pool.
                nullable: true
                properties:
                  priority:
                    type: integer
                    description: >-
                      Priority of the pool if several pools with serviceAllocation match a Service. Lower numbers are
                      tried first, and 1 is the highest priority. Pools with priority 0, the default, are tried last.
                      Pools with equal priority are tried in name order.
                  namespaces:
                    type: array
                    description: >-
                      Names of the namespaces whose Services can use the pool. If both this field and namespaceSelectors
                      are empty, all namespaces can use it.
                    items:
                      type: string
                  namespaceSelectors:
                    type: array
                    description: >-
                      Label selectors for the namespaces whose Services can use the pool, in addition to those listed in
                      the "namespaces" field. A namespace must match at least one selector.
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
                                  Label values to compare with. Required for In and NotIn, and must be empty for Exists
                                  and DoesNotExist.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
                  serviceSelectors:
                    type: array
                    description: >-
                      Label selectors for the Services that can use the pool. A Service must match at least one
                      selector. If empty, the labels of the Service are not checked.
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
                                  Label values to compare with. Required for In and NotIn, and must be empty for Exists
                                  and DoesNotExist.
                                x-kubernetes-list-type: atomic
                                items:
                                  type: string
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                properties:
                  retainFor:
                    type: string
                    description: >-
                      How long the addresses of a deleted Service are kept for a new Service with the same namespace and
                      name, as a duration such as 30m or 24h. An explicit request from the same namespace ends the
                      retention early, and so does a Service of that namespace that finds no other free address. If
                      omitted, any Service can request a released address, but automatic assignment uses it last for 24
                      hours.
                    maxLength: 32
                    x-kubernetes-validations:
                    - rule: >-
                        duration(self) >= duration('0s')
                      message: >-
                        retainFor must be a duration that is not negative, such as 30m or 24h
                  externalIPs:
                    type: string
                    description: >-
                      Whether addresses of this pool in spec.externalIPs of a LoadBalancer Service count as a request.
                      With "Request", a Service that has no address yet and requests nothing else gets these addresses.
                      Envoy Gateway passes the addresses of a Gateway this way. With "Ignore" (the default), the
                      addresses have no effect on the assignment.
                    enum: [Ignore, Request]
                  announceForClasses:
                    type: array
                    description: >-
                      Load balancer classes of other controllers. If such a controller writes an address of this pool
                      into the status of a Service, the speakers announce the address, unless serviceAllocation excludes
                      the Service or another Service has the address. MetalLB never changes the status of these Services.
                    items:
                      type: string
                      minLength: 1
                  replaces:
                    type: array
                    description: >-
                      Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split,
                      merge or rename pools without changing the address of a Service. This pool may overlap the named
                      pools, and gets the shared addresses. Services that request a named pool keep their addresses in
                      this pool. Advertisements that list a named pool also apply to this pool, unless the named pool
                      exists and does not overlap this pool.
                    maxItems: 64
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 253
                  localSharing:
                    type: string
                    description: >-
                      Experimental. Whether Services with externalTrafficPolicy Local and the same
                      metallb.io/allow-shared-ip annotation can share an address although they select different Pods:
                      "Enabled" or "Disabled" (the default). The address is announced from the nodes that have ready
                      Pods for the most Services, and a Service without a Pod on these nodes is unreachable. Cannot be
                      enabled while upstream MetalLB speakers are present.
                    enum: [Disabled, Enabled]
          status:
            type: object
            default: {observedGeneration: -1, assignedIPv4: 0, assignedIPv6: 0, availableIPv4: 0, availableIPv6: 0}
            description: Whether the controller accepted the pool, and how many of its addresses are in use.
            required: [assignedIPv4, assignedIPv6, availableIPv4, availableIPv6]
            properties:
              assignedIPv4:
                type: integer
                description: Number of IPv4 addresses that are assigned to Services. A shared address counts once.
                format: int64
              assignedIPv6:
                type: integer
                description: Number of IPv6 addresses that are assigned to Services. A shared address counts once.
                format: int64
              availableIPv4:
                type: integer
                description: Number of IPv4 addresses that are not assigned.
                format: int64
              availableIPv6:
                type: integer
                description: >-
                  Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the
                  largest signed 64-bit integer.
                format: int64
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
