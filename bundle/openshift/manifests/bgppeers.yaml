apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bgppeers.metallb.io
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
    kind: BGPPeer
    listKind: BGPPeerList
    plural: bgppeers
    singular: bgppeer
  scope: Namespaced
  versions:
  - name: v1beta2
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Address
      type: string
      jsonPath: .spec.peerAddress
    - name: ASN
      type: string
      jsonPath: .spec.peerASN
    - name: BFD Profile
      type: string
      jsonPath: .spec.bfdProfile
    - name: Multi Hops
      type: string
      jsonPath: .spec.ebgpMultiHop
    - name: Sessions
      type: string
      jsonPath: .status.conditions[?(@.type=="SessionsEstablished")].message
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
        description: BGPPeer defines a router that the speakers establish BGP sessions with. Each selected node has its own session. A BGPAdvertisement determines which routes the router receives.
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
            description: Address of the router and settings of the BGP sessions.
            required:
            - myASN
            x-kubernetes-validations:
            - rule: '!has(self.extensions) || !has(self.extensions.gracefulRestartTime) || !has(self.enableGracefulRestart) || self.enableGracefulRestart'
              message: extensions.gracefulRestartTime has no effect if enableGracefulRestart is false; remove it
            properties:
              myASN:
                type: integer
                description: Autonomous system number (ASN) of the nodes, from 1 to 4294967295. The session is iBGP if the router has the same ASN, and eBGP otherwise.
                format: int64
                minimum: 0
                maximum: 4294967295
              peerASN:
                type: integer
                description: Autonomous system number (ASN) of the router, from 1 to 4294967295. Set either peerASN or dynamicASN.
                format: int64
                minimum: 0
                maximum: 4294967295
              dynamicASN:
                type: string
                description: Accepts the ASN that the router sends instead of requiring a specific number. If set to "internal", the router must have the same ASN as the node. If set to "external", it must have a different ASN. Set either peerASN or dynamicASN.
                enum:
                - internal
                - external
              localASN:
                type: integer
                description: ASN to present to this router instead of myASN. Use this with the FRR backends, which allow only one myASN per node and VRF. The FRR backends support it for eBGP sessions only.
                format: int64
                minimum: 1
                maximum: 4294967295
              peerAddress:
                type: string
                description: IPv4 or IPv6 address of the router. Host names are not supported. Set either "peerAddress" or "interface".
              interface:
                type: string
                description: Name of the node's network interface for an unnumbered BGP session, such as eth1. The speaker discovers the router's IPv6 link-local address on this interface. Set either "peerAddress" or "interface".
              sourceAddress:
                type: string
                description: Local IP address to connect from. The address must exist on the node, so this field is usually combined with nodeSelectors. If omitted, the kernel selects the source address.
              peerPort:
                type: integer
                description: TCP port of the router, up to 16384. Defaults to 179.
                minimum: 1
                maximum: 16384
                default: 179
              holdTime:
                type: string
                description: BGP hold time to propose, as a duration such as 90s. The session uses the lower of this value and the router's hold time, and closes if no message arrives within that time. Must be from 3s to 65535s, or 0s to disable the timer. Defaults to three times keepaliveTime. If both holdTime and keepaliveTime are omitted, the native backend uses 90s, and the FRR backends use FRR's default.
              keepaliveTime:
                type: string
                description: Interval between BGP KEEPALIVE messages, as a duration such as 30s. Must not exceed holdTime. Defaults to one third of the hold time. The native backend never uses an interval longer than that. A value of 0s is the same as omitting the field.
              connectTime:
                type: string
                description: Time to wait between connection attempts, as a duration in whole seconds from 1s to 65535s. If omitted, the native backend retries within 1 second, or within 5 seconds after a configuration error. The FRR backends use FRR's default, except that the frr backend retries an unnumbered peer every 5 seconds.
                x-kubernetes-validations:
                - rule: duration(self).getSeconds() >= 1 && duration(self).getSeconds() <= 65535
                  message: connectTime must be between 1s and 65535s
                - rule: duration(self).getMilliseconds() % 1000 == 0
                  message: connectTime must be a whole number of seconds
              routerID:
                type: string
                description: BGP router ID of the node, written as an IPv4 address. If omitted, the native backend uses the node's first IPv4 address, or a hash of the node name if the node has no IPv4 address. With the FRR backends, all peers of a node must use the same router ID.
              nodeSelectors:
                type: array
                description: Label selectors for the nodes that connect to this router. A node must match at least one selector. If empty, all nodes that run a speaker connect.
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
              password:
                type: string
                description: Password for TCP MD5 authentication (RFC 2385), up to 80 bytes. The FRR backends do not allow spaces. Anyone who can read this resource can read the password, so prefer passwordSecret. Cannot be combined with passwordSecret.
              passwordSecret:
                type: object
                description: Secret whose "password" key contains the password for TCP MD5 authentication. The Secret must have the type kubernetes.io/basic-auth and be in MetalLB's namespace. Cannot be combined with the "password" field.
                nullable: true
                x-kubernetes-map-type: atomic
                properties:
                  name:
                    type: string
                    description: Name of the Secret.
                  namespace:
                    type: string
                    description: Ignored. MetalLB always reads the Secret from its own namespace.
              bfdProfile:
                type: string
                description: Name of the BFDProfile to use for fast failure detection. The router must also have BFD enabled. If omitted, the session does not use BFD.
              enableGracefulRestart:
                type: boolean
                description: Whether to use BGP graceful restart (RFC 4724), which lets the router keep a node's routes while its speaker restarts. Defaults to true with the native backend and to false with the FRR backends. The restart time is extensions.gracefulRestartTime. The value cannot be changed after it is set.
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: enableGracefulRestart cannot be changed after it is set; delete and re-create the BGPPeer
              ebgpMultiHop:
                type: boolean
                description: Set to true if the router is an eBGP peer that is more than one hop away. BFD then also uses a multihop session. Not allowed if peerASN equals myASN. Defaults to false.
              vrf:
                type: string
                description: Name of the node's Linux VRF device in which the session is established. If omitted, the session uses the default VRF.
              disableMP:
                type: boolean
                description: Deprecated and ignored. Use dualStackAddressFamily to select the address families of a session.
                default: false
              dualStackAddressFamily:
                type: boolean
                description: Whether to advertise both IPv4 and IPv6 routes over the session. Defaults to false, which advertises only routes of the same address family as peerAddress. Unnumbered sessions always carry both families.
                default: false
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                properties:
                  ttlSecurityHops:
                    type: integer
                    description: Enables TTL security (GTSM, RFC 5082) and sets the maximum number of hops to the router, from 1 to 254. Packets from farther away are dropped. The router must also have TTL security enabled. Must be at least 2 if ebgpMultiHop is true. Not supported by the frr-k8s backends.
                    format: int32
                    minimum: 1
                    maximum: 254
                  gracefulRestartTime:
                    type: string
                    description: How long the router keeps a node's routes while its speaker restarts, as a duration in whole seconds from 1s to 4095s. Defaults to 120s if enableGracefulRestart is true, and to 15s if that field is omitted. The frr backend uses the longest time of all peers in a VRF. The frr-k8s backends ignore this field.
                    maxLength: 32
                    x-kubernetes-validations:
                    - rule: duration(self) >= duration('1s') && duration(self) <= duration('4095s') && duration(self).getMilliseconds() % 1000 == 0
                      message: gracefulRestartTime must be a whole number of seconds from 1s to 4095s
                  connectionMode:
                    type: string
                    description: Which side can initiate the TCP connection. With "Active" (the default), only the speakers do. With "ActiveAndPassive", the speakers also accept connections from the router. A speaker listens on TCP port 179 only while at least one of its BGPPeers uses "ActiveAndPassive", which requires the native backend.
                    enum:
                    - Active
                    - ActiveAndPassive
                  returnPath:
                    type: string
                    description: Experimental. Path of the replies to requests that arrive from this router. With "DefaultRoute" (the default), replies follow the routing table of the node. With "Peer", replies from the pools that are advertised to the router are sent back through the router. The peerAddress must then be in a subnet of the node, and interface, vrf, ebgpMultiHop and dualStackAddressFamily must not be set. "Peer" takes effect only if spec.extensions.returnPaths.mode is Enabled in the MetalLB resource.
                    enum:
                    - DefaultRoute
                    - Peer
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
                description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions. If the speakers report their sessions, SessionsEstablished is True while all are established, and its message is the count, such as 2/3.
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
  - name: v1beta1
    served: true
    storage: false
    deprecated: true
    deprecationWarning: metallb.io/v1beta1 BGPPeer is deprecated, use metallb.io/v1beta2
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Address
      type: string
      jsonPath: .spec.peerAddress
    - name: ASN
      type: string
      jsonPath: .spec.peerASN
    - name: BFD Profile
      type: string
      jsonPath: .spec.bfdProfile
    - name: Multi Hops
      type: string
      jsonPath: .spec.ebgpMultiHop
    - name: Sessions
      type: string
      jsonPath: .status.conditions[?(@.type=="SessionsEstablished")].message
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
        description: BGPPeer defines a router that the speakers establish BGP sessions with. Each selected node has its own session. A BGPAdvertisement determines which routes the router receives.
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
            description: Address of the router and settings of the BGP sessions.
            properties:
              myASN:
                type: integer
                description: Autonomous system number (ASN) of the nodes, from 1 to 4294967295. The session is iBGP if the router has the same ASN, and eBGP otherwise.
                format: int64
                minimum: 0
                maximum: 4294967295
              peerASN:
                type: integer
                description: Autonomous system number (ASN) of the router, from 1 to 4294967295.
                format: int64
                minimum: 0
                maximum: 4294967295
              peerAddress:
                type: string
                description: IPv4 or IPv6 address of the router. Host names are not supported.
              sourceAddress:
                type: string
                description: Local IP address to connect from. The address must exist on the node, so this field is usually combined with nodeSelectors. If omitted, the kernel selects the source address.
              peerPort:
                type: integer
                description: TCP port of the router, up to 16384. Defaults to 179.
                minimum: 0
                maximum: 16384
              holdTime:
                type: string
                description: BGP hold time to propose, as a duration such as 90s. The session uses the lower of this value and the router's hold time, and closes if no message arrives within that time. Must be from 3s to 65535s, or 0s to disable the timer. Defaults to three times keepaliveTime. If both holdTime and keepaliveTime are omitted, the native backend uses 90s, and the FRR backends use FRR's default.
              keepaliveTime:
                type: string
                description: Interval between BGP KEEPALIVE messages, as a duration such as 30s. Must not exceed holdTime. Defaults to one third of the hold time. The native backend never uses an interval longer than that. A value of 0s is the same as omitting the field.
              routerID:
                type: string
                description: BGP router ID of the node, written as an IPv4 address. If omitted, the native backend uses the node's first IPv4 address, or a hash of the node name if the node has no IPv4 address. With the FRR backends, all peers of a node must use the same router ID.
              nodeSelectors:
                type: array
                description: Label selectors for the nodes that connect to this router. A node must match at least one selector. If empty, all nodes that run a speaker connect.
                items:
                  type: object
                  properties:
                    matchLabels:
                      type: object
                      description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
                      additionalProperties:
                        type: string
                    matchExpressions:
                      type: array
                      description: Requirements on the labels of an object. All requirements must be met.
                      items:
                        type: object
                        properties:
                          key:
                            type: string
                            description: Label key that the requirement applies to.
                          operator:
                            type: string
                            description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
                          values:
                            type: array
                            description: Label values to compare with. This API version requires at least one value, but ignores the values for Exists and DoesNotExist.
                            items:
                              type: string
              password:
                type: string
                description: Password for TCP MD5 authentication (RFC 2385), up to 80 bytes. The FRR backends do not allow spaces. To keep the password in a Secret, use passwordSecret in v1beta2.
              bfdProfile:
                type: string
                description: Name of the BFDProfile to use for fast failure detection. The router must also have BFD enabled. If omitted, the session does not use BFD.
              ebgpMultiHop:
                type: boolean
                description: Set to true if the router is an eBGP peer that is more than one hop away. BFD then also uses a multihop session. Not allowed if peerASN equals myASN. Defaults to false.
            x-kubernetes-preserve-unknown-fields: true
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
                description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions. If the speakers report their sessions, SessionsEstablished is True while all are established, and its message is the count, such as 2/3.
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
