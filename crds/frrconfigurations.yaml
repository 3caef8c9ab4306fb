apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: frrconfigurations.frrk8s.metallb.io
spec:
  group: frrk8s.metallb.io
  names:
    kind: FRRConfiguration
    listKind: FRRConfigurationList
    plural: frrconfigurations
    singular: frrconfiguration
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
          FRRConfiguration defines part of the FRR configuration of the selected nodes. The frr-k8s daemon on each node
          merges all FRRConfigurations that select the node. With the frr-k8s backends, each speaker maintains an
          FRRConfiguration for its node, and you can add your own.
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
            description: FRR settings and the nodes that they apply to.
            x-kubernetes-preserve-unknown-fields: true
            properties:
              bgp:
                type: object
                description: BGP routers and BFD profiles to configure.
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  routers:
                    type: array
                    description: BGP router instances to run on the node, one per VRF.
                    items:
                      type: object
                      required: [asn]
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        asn:
                          type: integer
                          description: Local autonomous system number (ASN) of the router instance.
                          format: int64
                          minimum: 0
                          maximum: 4294967295
                        id:
                          type: string
                          description: BGP router ID, written as an IPv4 address.
                        vrf:
                          type: string
                          description: >-
                            Name of the Linux VRF that the router instance runs in. If omitted, the default VRF is used.
                        prefixes:
                          type: array
                          description: >-
                            Prefixes that the router instance originates, in CIDR notation. A neighbor receives a prefix
                            only if the neighbor's toAdvertise field allows it.
                          items:
                            type: string
                        imports:
                          type: array
                          description: VRFs whose routes are imported into this router instance.
                          items:
                            type: object
                            properties:
                              vrf:
                                type: string
                                description: Name of the VRF to import routes from.
                        evpn:
                          type: object
                          description: EVPN settings of the router instance.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            advertiseVNIs:
                              type: string
                              description: >-
                                Which VNIs to advertise to EVPN neighbors: "All" or "Disabled". Requires a neighbor with
                                the evpn address family.
                              enum: [Disabled, All]
                            advertiseSVI:
                              type: boolean
                              description: >-
                                Whether to advertise the IP and MAC addresses of each switch virtual interface (SVI) in
                                type 2 routes. Defaults to false.
                            l2vnis:
                              type: array
                              description: Settings of layer 2 VNIs. Requires a neighbor with the evpn address family.
                              maxItems: 10
                              items:
                                type: object
                                required: [vni]
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  vni:
                                    type: integer
                                    description: VXLAN network identifier (VNI) of the layer 2 network, from 1 to 16777215.
                                    format: int32
                                    minimum: 1
                                    maximum: 16777215
                                  rd:
                                    type: string
                                    description: >-
                                      Route distinguisher of the VNI, as an ASN or an IPv4 address followed by a colon and
                                      a number, such as 64512:100.
                                    maxLength: 21
                                    pattern: '^[0-9]+((\.[0-9]+){3})?:[0-9]+$'
                                  importRTs:
                                    type: array
                                    description: >-
                                      Route targets of the routes to import, in the format of "rd". An asterisk before the
                                      colon matches any ASN or address.
                                    maxItems: 100
                                    items:
                                      type: string
                                      maxLength: 21
                                      pattern: '^(\*|[0-9]+((\.[0-9]+){3})?):[0-9]+$'
                                  exportRTs:
                                    type: array
                                    description: Route targets to attach to exported routes, in the format of "rd".
                                    maxItems: 100
                                    items:
                                      type: string
                                      maxLength: 21
                                      pattern: '^[0-9]+((\.[0-9]+){3})?:[0-9]+$'
                            l3vni:
                              type: object
                              description: Settings of the layer 3 VNI. The router instance must not have neighbors.
                              required: [vni, advertisePrefixes]
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                vni:
                                  type: integer
                                  description: VXLAN network identifier (VNI) of the layer 3 network, from 1 to 16777215.
                                  format: int32
                                  minimum: 1
                                  maximum: 16777215
                                rd:
                                  type: string
                                  description: >-
                                    Route distinguisher of the VNI, as an ASN or an IPv4 address followed by a colon and
                                    a number, such as 64512:100.
                                  maxLength: 21
                                  pattern: '^[0-9]+((\.[0-9]+){3})?:[0-9]+$'
                                importRTs:
                                  type: array
                                  description: >-
                                    Route targets of the routes to import, in the format of "rd". An asterisk before the
                                    colon matches any ASN or address.
                                  maxItems: 100
                                  items:
                                    type: string
                                    maxLength: 21
                                    pattern: '^(\*|[0-9]+((\.[0-9]+){3})?):[0-9]+$'
                                exportRTs:
                                  type: array
                                  description: Route targets to attach to exported routes, in the format of "rd".
                                  maxItems: 100
                                  items:
                                    type: string
                                    maxLength: 21
                                    pattern: '^[0-9]+((\.[0-9]+){3})?:[0-9]+$'
                                advertisePrefixes:
                                  type: array
                                  description: >-
                                    Which prefixes to advertise in type 5 routes. The only value is "unicast", which
                                    selects the unicast prefixes of the router instance.
                                  minItems: 1
                                  maxItems: 1
                                  items:
                                    type: string
                                    enum: [unicast]
                        neighbors:
                          type: array
                          description: BGP neighbors to establish sessions with.
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              asn:
                                type: integer
                                description: >-
                                  Autonomous system number (ASN) of the neighbor. Set either asn or dynamicASN.
                                format: int64
                                minimum: 0
                                maximum: 4294967295
                              dynamicASN:
                                type: string
                                description: >-
                                  Accepts the ASN that the neighbor sends instead of requiring a specific number. If set
                                  to "internal", the neighbor must have the local ASN. If set to "external", it must
                                  have a different ASN. Set either asn or dynamicASN.
                                enum: [internal, external]
                              localASN:
                                type: integer
                                description: >-
                                  ASN to present to this neighbor instead of the ASN of the router instance. Applies to
                                  eBGP sessions only.
                                format: int64
                                minimum: 0
                                maximum: 4294967295
                              address:
                                type: string
                                description: IP address of the neighbor. Set either "address" or "interface".
                              interface:
                                type: string
                                description: >-
                                  Name of the node's network interface for an unnumbered BGP session. Set either
                                  "address" or "interface".
                              sourceaddress:
                                type: string
                                description: >-
                                  Local IP address to connect from. If omitted, the kernel selects the source address.
                              port:
                                type: integer
                                description: TCP port of the neighbor, up to 16384. Defaults to 179.
                                minimum: 0
                                maximum: 16384
                              password:
                                type: string
                                description: >-
                                  Password for TCP MD5 authentication (RFC 2385). Cannot be combined with
                                  passwordSecret.
                              passwordSecret:
                                type: object
                                description: >-
                                  Secret whose "password" key contains the password for TCP MD5 authentication. The
                                  Secret must have the type kubernetes.io/basic-auth and be in the namespace of frr-k8s.
                                  Cannot be combined with the "password" field.
                                x-kubernetes-map-type: atomic
                                properties:
                                  name:
                                    type: string
                                    description: Name of the Secret.
                                  namespace:
                                    type: string
                                    description: >-
                                      Namespace of the Secret, which must be the namespace that frr-k8s runs in.
                              holdTime:
                                type: string
                                description: >-
                                  BGP hold time to propose, as a duration such as 90s. If omitted, FRR's default
                                  applies.
                              keepaliveTime:
                                type: string
                                description: >-
                                  Interval between BGP KEEPALIVE messages, as a duration such as 30s. Must be shorter
                                  than holdTime. If omitted, FRR's default applies.
                              connectTime:
                                type: string
                                description: >-
                                  Time to wait between connection attempts, as a duration in whole seconds, such as 10s.
                                  If omitted, FRR's default applies.
                              ebgpMultiHop:
                                type: boolean
                                description: >-
                                  Set to true if the neighbor is an eBGP peer that is more than one hop away. Defaults
                                  to false.
                              bfdProfile:
                                type: string
                                description: >-
                                  Name of the entry in spec.bgp.bfdProfiles to use for this session. If omitted, the
                                  session does not use BFD.
                              enableGracefulRestart:
                                type: boolean
                                description: >-
                                  Whether to use BGP graceful restart (RFC 4724), which lets the neighbor keep the
                                  node's routes while FRR restarts. Defaults to false.
                              dualStackAddressFamily:
                                type: boolean
                                description: >-
                                  Whether to exchange both IPv4 and IPv6 routes over the session. Defaults to false,
                                  which exchanges only routes of the same address family as the neighbor's address.
                              disableMP:
                                type: boolean
                                description: >-
                                  Deprecated. Use dualStackAddressFamily to select the address families of a session.
                              addressFamilies:
                                type: array
                                description: >-
                                  Kinds of routes to exchange with the neighbor: "unicast" (the default), "evpn" or
                                  both.
                                default: [unicast]
                                maxItems: 2
                                items:
                                  type: string
                                  enum: [unicast, evpn]
                              allowAsIn:
                                type: string
                                description: >-
                                  Whether to accept routes whose AS path contains the local ASN. A number ("1", "2",
                                  "3", "4", "5", "6", "7", "8", "9" or "10") permits that many occurrences, and "origin"
                                  permits the ASN only as the origin. By default, such routes are rejected unless
                                  another FRRConfiguration permits them. With "none", no FRRConfiguration may permit
                                  them.
                                enum: ["", none, origin, "1", "2", "3", "4", "5", "6", "7", "8", "9", "10"]
                              toAdvertise:
                                type: object
                                description: >-
                                  Prefixes to advertise to the neighbor, and their attributes. If omitted, nothing is
                                  advertised.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  allowed:
                                    type: object
                                    description: >-
                                      Selects which of the router instance's prefixes are advertised to the neighbor.
                                    x-kubernetes-preserve-unknown-fields: true
                                    properties:
                                      prefixes:
                                        type: array
                                        description: >-
                                          Prefixes to advertise if mode is "filtered", in CIDR notation. Each prefix
                                          must also be listed in the "prefixes" field of the router instance.
                                        items:
                                          type: string
                                      mode:
                                        type: string
                                        description: >-
                                          Which prefixes to advertise: "all" (every prefix of the router instance) or
                                          "filtered" (only the listed prefixes). Defaults to "filtered".
                                        enum: [all, filtered]
                                  withLocalPref:
                                    type: array
                                    description: Local preference values to set on advertised prefixes.
                                    items:
                                      type: object
                                      properties:
                                        localPref:
                                          type: integer
                                          description: BGP LOCAL_PREF attribute to set. Applies to iBGP sessions only.
                                          format: int64
                                          minimum: 0
                                          maximum: 4294967295
                                        prefixes:
                                          type: array
                                          description: >-
                                            Prefixes that get this local preference, in CIDR notation. Each prefix must
                                            also be allowed by toAdvertise.allowed.
                                          minItems: 1
                                          items:
                                            type: string
                                  nextHop:
                                    type: object
                                    description: Next hops to set on advertised prefixes. If omitted, FRR chooses them.
                                    properties:
                                      ipv4:
                                        type: string
                                        description: Next hop of IPv4 prefixes.
                                        format: ipv4
                                      ipv6:
                                        type: string
                                        description: Next hop of IPv6 prefixes.
                                        format: ipv6
                                  withAsPathPrepend:
                                    type: array
                                    description: Prefixes to advertise with a longer AS path.
                                    items:
                                      type: object
                                      required: [asPathPrepend, prefixes]
                                      properties:
                                        asPathPrepend:
                                          type: integer
                                          description: Number of extra times to prepend the local ASN, from 1 to 10.
                                          minimum: 1
                                          maximum: 10
                                        prefixes:
                                          type: array
                                          description: >-
                                            Prefixes that get this AS path, in CIDR notation. Each prefix must also be
                                            allowed by toAdvertise.allowed.
                                          minItems: 1
                                          items:
                                            type: string
                                            format: cidr
                                  withCommunity:
                                    type: array
                                    description: BGP communities to attach to advertised prefixes.
                                    items:
                                      type: object
                                      properties:
                                        community:
                                          type: string
                                          description: >-
                                            A standard community, such as 64512:7, or a large community, such as
                                            large:64512:1:2.
                                        prefixes:
                                          type: array
                                          description: >-
                                            Prefixes that get this community, in CIDR notation. Each prefix must also be
                                            allowed by toAdvertise.allowed.
                                          minItems: 1
                                          items:
                                            type: string
                              toReceive:
                                type: object
                                description: Routes to accept from the neighbor. If omitted, no routes are accepted.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  allowed:
                                    type: object
                                    description: Selects which of the neighbor's routes are accepted.
                                    x-kubernetes-preserve-unknown-fields: true
                                    properties:
                                      prefixes:
                                        type: array
                                        description: >-
                                          Prefix filters to apply if mode is "filtered". A route is accepted if it
                                          matches at least one filter.
                                        items:
                                          type: object
                                          properties:
                                            prefix:
                                              type: string
                                              description: >-
                                                Prefix to match, in CIDR notation. If both "le" and "ge" are omitted,
                                                only this exact prefix matches.
                                            le:
                                              type: integer
                                              description: >-
                                                Maximum prefix length that a route within the prefix can have and still
                                                match, from 1 to 128.
                                              format: int32
                                              minimum: 1
                                              maximum: 128
                                            ge:
                                              type: integer
                                              description: >-
                                                Minimum prefix length that a route within the prefix must have to match,
                                                from 1 to 128.
                                              format: int32
                                              minimum: 1
                                              maximum: 128
                                      mode:
                                        type: string
                                        description: >-
                                          Which routes to accept: "all" (every route) or "filtered" (only routes that
                                          match the listed prefixes). Defaults to "filtered".
                                        enum: [all, filtered]
                  bfdProfiles:
                    type: array
                    description: BFD profiles that neighbors can refer to by name.
                    items:
                      type: object
                      required: [name]
                      properties:
                        name:
                          type: string
                          description: Name of the profile, for use in the bfdProfile field of a neighbor.
                        receiveInterval:
                          type: integer
                          description: >-
                            Minimum interval at which the node can receive BFD control packets, in milliseconds, from 10
                            to 60000. Defaults to 300.
                          format: int32
                          minimum: 10
                          maximum: 60000
                        transmitInterval:
                          type: integer
                          description: >-
                            Minimum interval at which the node sends BFD control packets, in milliseconds, from 10 to
                            60000. Defaults to 300.
                          format: int32
                          minimum: 10
                          maximum: 60000
                        detectMultiplier:
                          type: integer
                          description: >-
                            Number of consecutive missed control packets, from 2 to 255, after which the peer declares
                            the session down. Defaults to 3. The peer's detection time is this number multiplied by the
                            negotiated transmit interval.
                          format: int32
                          minimum: 2
                          maximum: 255
                        echoInterval:
                          type: integer
                          description: >-
                            Minimum interval between BFD echo packets, in milliseconds, from 10 to 60000. Defaults to
                            50. Echo packets are sent only if echoMode is true.
                          format: int32
                          minimum: 10
                          maximum: 60000
                        echoMode:
                          type: boolean
                          description: >-
                            Whether the node sends BFD echo packets, which the neighbor loops back. Echo mode is not
                            available on multihop sessions. Defaults to false.
                        passiveMode:
                          type: boolean
                          description: >-
                            Whether the node waits for the peer to send the first BFD control packet. At least one side
                            of a session must be active. Defaults to false.
                        minimumTtl:
                          type: integer
                          description: >-
                            Lowest TTL that is accepted in incoming BFD control packets, from 1 to 254. Applies to
                            multihop sessions only. Defaults to 254.
                          format: int32
                          minimum: 1
                          maximum: 254
              raw:
                type: object
                description: >-
                  Text in FRR's own configuration syntax to append to the generated configuration. An error in this text
                  can prevent FRR from loading the configuration.
                properties:
                  priority:
                    type: integer
                    description: >-
                      Determines the order in which raw text is appended if several FRRConfigurations select the same
                      node. Text with a higher priority is appended later.
                  rawConfig:
                    type: string
                    description: Text to append, in the syntax of frr.conf.
              nodeSelector:
                type: object
                description: >-
                  Label selector for the nodes that this configuration applies to. If empty, it applies to all nodes.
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
          status:
            type: object
            description: >-
              Reserved for future use. See the FRRNodeState of a node for the result of applying the configuration.
