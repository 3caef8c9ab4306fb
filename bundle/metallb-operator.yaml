---
apiVersion: v1
kind: Namespace
metadata:
  name: metallb-system
  labels:
    control-plane: controller-manager
    pod-security.kubernetes.io/audit: privileged
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: addresspools.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
    kind: AddressPool
    listKind: AddressPoolList
    plural: addresspools
    singular: addresspool
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Protocol
      type: string
      jsonPath: .spec.protocol
    - name: Auto Assign
      type: boolean
      jsonPath: .spec.autoAssign
    - name: Addresses
      type: string
      jsonPath: .spec.addresses
    - name: Assigned IPv4
      type: integer
      jsonPath: .status.extensions.assignedIPv4
    - name: Available IPv4
      type: integer
      jsonPath: .status.extensions.availableIPv4
    - name: Assigned IPv6
      type: integer
      jsonPath: .status.extensions.assignedIPv6
    - name: Available IPv6
      type: integer
      jsonPath: .status.extensions.availableIPv6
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
        description: AddressPool defines a range of addresses for LoadBalancer Services together with the protocol that announces them. The operator writes all AddressPools to the ConfigMap named "config". For new installations, use IPAddressPool with an L2Advertisement or a BGPAdvertisement, which offer more options.
        required:
        - spec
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
            description: Addresses of the pool and how they are announced.
            required:
            - protocol
            - addresses
            properties:
              protocol:
                type: string
                description: 'Protocol that announces the addresses: "layer2" (ARP and NDP) or "bgp".'
                enum:
                - layer2
                - bgp
              addresses:
                type: array
                description: IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
                items:
                  type: string
              autoAssign:
                type: boolean
                description: Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address from this pool only if it requests the pool or one of its addresses. Defaults to true.
                default: true
              extensions:
                type: object
                nullable: true
                description: Settings that upstream MetalLB does not have.
                properties:
                  replaces:
                    type: array
                    description: Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split, merge or rename pools without changing the address of a Service. This pool may overlap the named pools, and gets the shared addresses. Services that request a named pool keep their addresses in this pool.
                    maxItems: 64
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 253
              bgpAdvertisements:
                type: array
                description: BGP attributes of the routes, for a pool whose protocol is "bgp". Each entry produces one route for each assigned address. If omitted, each address is advertised as a host route without communities.
                items:
                  type: object
                  properties:
                    aggregationLength:
                      type: integer
                      description: Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must not be larger than the pool's CIDR block.
                      format: int32
                      minimum: 1
                      default: 32
                    aggregationLengthV6:
                      type: integer
                      description: Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route per address. The resulting prefix must not be larger than the pool's CIDR block.
                      format: int32
                      default: 128
                    localPref:
                      type: integer
                      description: BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
                      format: int64
                      minimum: 0
                      maximum: 4294967295
                    communities:
                      type: array
                      description: Standard BGP communities to attach to the routes. Each entry is two numbers from 0 to 65535 separated by a colon, such as 64512:7.
                      items:
                        type: string
          status:
            type: object
            description: Whether the operator accepted the pool, and how many of its addresses are in use.
            default: {}
            properties:
              observedGeneration:
                type: integer
                format: int64
                default: -1
                description: The metadata.generation that the conditions describe, or -1 if the operator has not processed the resource yet.
              conflictsWith:
                type: array
                description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
                maxItems: 16
                items:
                  type: string
              conditions:
                type: array
                description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True.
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
                description: Number of assigned and available addresses, as reported by the controller.
                required:
                - assignedIPv4
                - assignedIPv6
                - availableIPv4
                - availableIPv6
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
                    description: Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the largest signed 64-bit integer.
                    format: int64
  - name: v1alpha1
    served: true
    storage: false
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Protocol
      type: string
      jsonPath: .spec.protocol
    - name: Auto Assign
      type: boolean
      jsonPath: .spec.autoAssign
    - name: Addresses
      type: string
      jsonPath: .spec.addresses
    - name: Assigned IPv4
      type: integer
      jsonPath: .status.extensions.assignedIPv4
    - name: Available IPv4
      type: integer
      jsonPath: .status.extensions.availableIPv4
    - name: Assigned IPv6
      type: integer
      jsonPath: .status.extensions.assignedIPv6
    - name: Available IPv6
      type: integer
      jsonPath: .status.extensions.availableIPv6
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
        description: AddressPool defines a range of addresses for LoadBalancer Services together with the protocol that announces them. The operator writes all AddressPools to the ConfigMap named "config". For new installations, use IPAddressPool with an L2Advertisement or a BGPAdvertisement, which offer more options.
        required:
        - spec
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
            description: Addresses of the pool and how they are announced.
            required:
            - protocol
            - addresses
            properties:
              name:
                type: string
                description: Ignored. The name of the pool is metadata.name.
              protocol:
                type: string
                description: 'Protocol that announces the addresses: "layer2" (ARP and NDP) or "bgp".'
                enum:
                - layer2
                - bgp
              addresses:
                type: array
                description: IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
                items:
                  type: string
              autoAssign:
                type: boolean
                description: Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address from this pool only if it requests the pool or one of its addresses. Defaults to true.
                default: true
              extensions:
                type: object
                nullable: true
                description: Settings that upstream MetalLB does not have.
                properties:
                  replaces:
                    type: array
                    description: Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split, merge or rename pools without changing the address of a Service. This pool may overlap the named pools, and gets the shared addresses. Services that request a named pool keep their addresses in this pool.
                    maxItems: 64
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 253
              bgpAdvertisements:
                type: array
                description: BGP attributes of the routes, for a pool whose protocol is "bgp". Each entry produces one route for each assigned address. If omitted, each address is advertised as a host route without communities.
                items:
                  type: object
                  properties:
                    aggregationLength:
                      type: integer
                      description: Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must not be larger than the pool's CIDR block.
                      format: int32
                      minimum: 1
                      default: 32
                    aggregationLengthV6:
                      type: integer
                      description: Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route per address. The resulting prefix must not be larger than the pool's CIDR block.
                      format: int32
                      default: 128
                    localPref:
                      type: integer
                      description: BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
                      format: int64
                      minimum: 0
                      maximum: 4294967295
                    communities:
                      type: array
                      description: Standard BGP communities to attach to the routes. Each entry is two numbers from 0 to 65535 separated by a colon, such as 64512:7.
                      items:
                        type: string
          status:
            type: object
            description: Whether the operator accepted the pool, and how many of its addresses are in use.
            default: {}
            properties:
              observedGeneration:
                type: integer
                format: int64
                default: -1
                description: The metadata.generation that the conditions describe, or -1 if the operator has not processed the resource yet.
              conflictsWith:
                type: array
                description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
                maxItems: 16
                items:
                  type: string
              conditions:
                type: array
                description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True.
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
                description: Number of assigned and available addresses, as reported by the controller.
                required:
                - assignedIPv4
                - assignedIPv6
                - availableIPv4
                - availableIPv6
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
                    description: Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the largest signed 64-bit integer.
                    format: int64
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bfdprofiles.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
    kind: BFDProfile
    listKind: BFDProfileList
    plural: bfdprofiles
    singular: bfdprofile
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Passive Mode
      type: boolean
      jsonPath: .spec.passiveMode
    - name: Transmit Interval
      type: integer
      jsonPath: .spec.transmitInterval
    - name: Receive Interval
      type: integer
      jsonPath: .spec.receiveInterval
    - name: Multiplier
      type: integer
      jsonPath: .spec.detectMultiplier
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
        description: BFDProfile defines the timers and options for Bidirectional Forwarding Detection (BFD, RFC 5880), which detects a failed BGP peer much faster than the BGP hold timer. To use a profile, set spec.bfdProfile of a BGPPeer to its name.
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
            description: Timers and options of the BFD sessions that use this profile.
            default: {}
            properties:
              receiveInterval:
                type: integer
                description: Minimum interval at which the node can receive BFD control packets, in milliseconds, from 10 to 60000. Defaults to 300.
                format: int32
                minimum: 10
                maximum: 60000
              transmitInterval:
                type: integer
                description: Minimum interval at which the node sends BFD control packets, in milliseconds, from 10 to 60000. Defaults to 300.
                format: int32
                minimum: 10
                maximum: 60000
              detectMultiplier:
                type: integer
                description: Number of consecutive missed control packets, from 2 to 255, after which the peer declares the session down. Defaults to 3. The peer's detection time is this number multiplied by the negotiated transmit interval.
                format: int32
                minimum: 2
                maximum: 255
              echoInterval:
                type: integer
                description: Minimum interval between BFD echo packets, in milliseconds, from 10 to 60000. Defaults to 50. The node sends echo packets only if echoMode is true, but the interval always applies to the peer's echo packets.
                format: int32
                minimum: 10
                maximum: 60000
              echoMode:
                type: boolean
                description: Whether the node sends BFD echo packets, which the peer loops back. Echo mode is not available on multihop sessions, and the FRR backends support it for IPv4 only. Defaults to false.
              passiveMode:
                type: boolean
                description: Whether the node waits for the peer to send the first BFD control packet. At least one side of a session must be active. Defaults to false.
              minimumTtl:
                type: integer
                description: Lowest TTL that is accepted in incoming BFD control packets, from 1 to 254. Applies to multihop sessions only. If omitted, the native backend accepts any TTL, and FRR requires 254.
                format: int32
                minimum: 1
                maximum: 254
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bgpadvertisements.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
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
        description: BGPAdvertisement advertises the assigned addresses of IPAddressPools to BGP peers and sets the attributes of the routes.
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
            description: Which addresses are advertised, from which nodes, to which peers, and with which attributes. An empty spec advertises all pools from all nodes to all peers.
            default: {}
            x-kubernetes-validations:
            - rule: '!has(self.serviceSelectors) || size(self.serviceSelectors) == 0 || ((!has(self.aggregationLength) || self.aggregationLength == 32) && (!has(self.aggregationLengthV6) || self.aggregationLengthV6 == 128))'
              message: serviceSelectors and aggregationLength are mutually exclusive
            properties:
              aggregationLength:
                type: integer
                description: Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must not be larger than the pool's CIDR block.
                format: int32
                minimum: 1
                default: 32
              aggregationLengthV6:
                type: integer
                description: Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route per address. The resulting prefix must not be larger than the pool's CIDR block.
                format: int32
                default: 128
              localPref:
                type: integer
                description: BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
                format: int64
                minimum: 0
                maximum: 4294967295
              asPathPrepend:
                type: integer
                description: Number of extra times to prepend the local ASN to the AS path, up to 10. Routers prefer shorter paths, so use this to mark a backup site. Applies to eBGP sessions only. The frr-k8s backends require frr-k8s 0.0.27 or later. A value of 0 is the same as omitting the field.
                format: int32
                minimum: 0
                maximum: 10
              communities:
                type: array
                description: BGP communities to attach to the routes. Each entry is a standard community, such as 64512:7, a large community, such as large:64512:1:2, or a name that is defined in a Community resource.
                items:
                  type: string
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
                description: Label selectors for the nodes that advertise the routes. A node must match at least one selector. If empty, all nodes that run a speaker are eligible.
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
              peers:
                type: array
                description: Names of the BGPPeers that receive the routes. If empty, all peers receive them.
                items:
                  type: string
              serviceSelectors:
                type: array
                description: Label selectors for the Services to advertise. A Service must match at least one selector. If empty, all Services with an address from the selected pools are advertised. Cannot be combined with route aggregation (aggregationLength or aggregationLengthV6).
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
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                properties:
                  med:
                    type: integer
                    description: BGP MULTI_EXIT_DISC (MED) attribute of the routes. Among routes from the same AS, routers prefer the lowest value. If omitted, MetalLB does not set a MED. Not supported by the frr-k8s backends.
                    format: int64
                    minimum: 0
                    maximum: 4294967295
                  linkBandwidth:
                    type: string
                    description: Source of the link bandwidth extended community, which routers use for weighted ECMP. With "None" (the default), routes do not carry the community. With "Endpoints", the bandwidth is proportional to the number of ready endpoints on the node. "Endpoints" applies only to Services with the Local external traffic policy, cannot be combined with route aggregation, and is not supported by the frr-k8s backends.
                    enum:
                    - None
                    - Endpoints
                  maxNextHops:
                    type: integer
                    description: Maximum number of nodes that advertise each Service. Use this if the router limits the number of ECMP paths. If omitted, all eligible nodes advertise the Service. Cannot be combined with route aggregation.
                    format: int32
                    minimum: 1
                    maximum: 2147483647
                  extendedCommunities:
                    type: array
                    description: BGP extended communities to attach to the routes. Each entry is a route target, such as rt:64512:7, or a site of origin, such as soo:192.0.2.1:7. Not supported by the frr-k8s backends.
                    items:
                      type: string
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bgppeers.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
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
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions:
      - v1
      - v1beta1
      clientConfig:
        service:
          name: metallb-webhook-service
          namespace: metallb-system
          path: /convert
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
            required:
            - myASN
            - peerASN
            - peerAddress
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
                        required:
                        - key
                        - operator
                        - values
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
                            minItems: 1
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: communities.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
    kind: Community
    listKind: CommunityList
    plural: communities
    singular: community
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Communities
      type: string
      jsonPath: .spec.communities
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
        description: Community defines names for BGP community values. A BGPAdvertisement can use these names in spec.communities.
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
            description: Community names that this resource defines.
            default: {}
            properties:
              communities:
                type: array
                description: List of names, each with the community value that it represents.
                items:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name to use in a BGPAdvertisement, such as "no-advertise". Must be unique across all Community resources.
                    value:
                      type: string
                      description: A standard community, such as 65535:65282, or a large community, such as large:64512:1:2.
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: configurationstates.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    kind: ConfigurationState
    listKind: ConfigurationStateList
    plural: configurationstates
    singular: configurationstate
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Result
      type: string
      jsonPath: .status.result
    - name: ErrorSummary
      type: string
      jsonPath: .status.errorSummary
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: ConfigurationState reports whether the controller or a speaker considers the configuration valid. There is one ConfigurationState for the controller and one for each speaker. Do not edit this resource.
        properties:
          apiVersion:
            type: string
            description: API group and version of this object's schema.
          kind:
            type: string
            description: Kind of this object, in CamelCase.
          metadata:
            type: object
          status:
            type: object
            description: Result of the component's most recent validation of the configuration.
            properties:
              result:
                type: string
                description: 'Validation result: "Valid" if the component applied the whole configuration, "Invalid" if it rejected at least one resource that affects it, or "Unknown" if it has not validated the configuration yet. The rest of the configuration stays in effect when a resource is rejected.'
                enum:
                - Valid
                - Invalid
                - Unknown
              errorSummary:
                type: string
                description: Configuration errors, one per line. Omitted if the configuration is valid.
              problems:
                type: array
                description: Errors and warnings of the conditions in machine-readable form, errors first. Lists up to 32 for each reason and 128 in total. Upstream MetalLB does not report this field.
                maxItems: 128
                items:
                  type: object
                  required:
                  - severity
                  - message
                  properties:
                    severity:
                      type: string
                      description: Either "Error" or "Warning". Treat other values as warnings.
                    reason:
                      type: string
                      description: Machine-readable reason, in CamelCase. Later versions can add reasons.
                    source:
                      type: object
                      description: Resource that has the problem.
                      properties:
                        kind:
                          type: string
                          description: Kind of the resource.
                        name:
                          type: string
                          description: Name of the resource.
                        entry:
                          type: string
                          description: Part of the resource, such as a pool in a ConfigMap.
                    field:
                      type: string
                      description: Field that has the error, such as "spec.addresses[0]".
                    message:
                      type: string
                      description: Human-readable description, shortened to 1,024 characters.
              conditions:
                type: array
                description: Conditions that list the errors and warnings that the component found in the configuration.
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
                  quarantined:
                    type: array
                    description: Addresses that are temporarily excluded from assignment because another host on the network uses them. Reported by the controller only.
                    items:
                      type: object
                      required:
                      - address
                      - macAddress
                      - expirationTime
                      properties:
                        address:
                          type: string
                          description: Quarantined IP address.
                        macAddress:
                          type: string
                          description: MAC address of the host that uses the IP address.
                        expirationTime:
                          type: string
                          description: Time when the quarantine ends and the address can be assigned again.
                          format: date-time
                  contestedServices:
                    type: array
                    description: Up to ten Services whose load balancer status another controller keeps overwriting. Reported by the controller only.
                    items:
                      type: object
                      required:
                      - service
                      properties:
                        service:
                          type: string
                          description: Namespace and name of the Service, such as "default/web".
                        manager:
                          type: string
                          description: Field manager of the other controller. Omitted if it is unknown.
                  nodeAddresses:
                    type: array
                    description: IP addresses that are configured on the network interfaces of this speaker's node, including virtual IPs of keepalived or kube-vip. The controller assigns these addresses only to Services that request them. Reported by speakers only.
                    maxItems: 1024
                    items:
                      type: string
                  nodeSubnets:
                    type: array
                    description: IPv4 subnets of the network interfaces on which this speaker can announce, such as 192.0.2.0/24. For layer 2 pools, the controller assigns the network and broadcast addresses of these subnets only to Services that request them. Reported by speakers only.
                    maxItems: 1024
                    items:
                      type: string
                  deadNodes:
                    type: array
                    description: Names of the nodes that this speaker has detected as failed. Reported by speakers only.
                    items:
                      type: string
                  failover:
                    type: object
                    description: Facts that determine how long clients are affected when a node crashes. "metallb status" and "metallb explain" compute their forecast from them. Reported by speakers only.
                    properties:
                      dataPlane:
                        type: string
                        description: 'Software that handles Service traffic on this speaker''s node: "KubeProxyIPTables", "KubeProxyNftables", "KubeProxyIPVS", "OVNSharedGateway", "OVNLocalGateway", "Cilium" or "Unknown".'
                      bypass:
                        type: string
                        description: 'Whether this speaker can keep new connections away from the Pods of a failed node: "Active", "Disabled", or the reason why the bypass is inactive, such as "NoKubeProxy".'
                      detectionTime:
                        type: string
                        description: Longest time that this speaker needs to detect the crash of another node, such as "4s".
                      routers:
                        type: array
                        description: BGP peers with which this speaker has established a session.
                        items:
                          type: object
                          required:
                          - peer
                          properties:
                            peer:
                              type: string
                              description: Name of the BGPPeer.
                            detectionTime:
                              type: string
                              description: Longest time that the peer needs to detect the crash of this speaker's node. Omitted if the session has neither BFD nor a hold timer.
                            bfd:
                              type: string
                              description: State of BFD, "Up" or "Down". Omitted if the BGPPeer has no bfdProfile.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ipaddresspools.metallb.io
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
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
        description: IPAddressPool defines the IP addresses that MetalLB can assign to LoadBalancer Services. The addresses become reachable only if an L2Advertisement or a BGPAdvertisement selects the pool.
        required:
        - spec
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
            required:
            - addresses
            properties:
              addresses:
                type: array
                description: IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
                items:
                  type: string
              autoAssign:
                type: boolean
                description: Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address from this pool only if it requests the pool or one of its addresses. Defaults to true.
                default: true
              avoidBuggyIPs:
                type: boolean
                description: Whether to skip IPv4 addresses that end in .0 or .255, which some network devices drop. Defaults to false.
                default: false
              serviceAllocation:
                type: object
                description: Restricts the pool to certain namespaces or Services and sets its priority among matching pools. A Service must satisfy both the namespace and the Service restrictions. Among the pools that match a Service, those that set this field are tried first. If omitted, any Service can use the pool.
                nullable: true
                properties:
                  priority:
                    type: integer
                    description: Priority of the pool if several pools with serviceAllocation match a Service. Lower numbers are tried first, and 1 is the highest priority. Pools with priority 0, the default, are tried last. Pools with equal priority are tried in name order.
                  namespaces:
                    type: array
                    description: Names of the namespaces whose Services can use the pool. If both this field and namespaceSelectors are empty, all namespaces can use it.
                    items:
                      type: string
                  namespaceSelectors:
                    type: array
                    description: Label selectors for the namespaces whose Services can use the pool, in addition to those listed in the "namespaces" field. A namespace must match at least one selector.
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
                  serviceSelectors:
                    type: array
                    description: Label selectors for the Services that can use the pool. A Service must match at least one selector. If empty, the labels of the Service are not checked.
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
              extensions:
                type: object
                description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
                nullable: true
                properties:
                  retainFor:
                    type: string
                    description: How long the addresses of a deleted Service are kept for a new Service with the same namespace and name, as a duration such as 30m or 24h. An explicit request from the same namespace ends the retention early, and so does a Service of that namespace that finds no other free address. If omitted, any Service can request a released address, but automatic assignment uses it last for 24 hours.
                    maxLength: 32
                    x-kubernetes-validations:
                    - rule: duration(self) >= duration('0s')
                      message: retainFor must be a duration that is not negative, such as 30m or 24h
                  externalIPs:
                    type: string
                    description: Whether addresses of this pool in spec.externalIPs of a LoadBalancer Service count as a request. With "Request", a Service that has no address yet and requests nothing else gets these addresses. Envoy Gateway passes the addresses of a Gateway this way. With "Ignore" (the default), the addresses have no effect on the assignment.
                    enum:
                    - Ignore
                    - Request
                  announceForClasses:
                    type: array
                    description: Load balancer classes of other controllers. If such a controller writes an address of this pool into the status of a Service, the speakers announce the address, unless serviceAllocation excludes the Service or another Service has the address. MetalLB never changes the status of these Services.
                    items:
                      type: string
                      minLength: 1
                  replaces:
                    type: array
                    description: Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split, merge or rename pools without changing the address of a Service. This pool may overlap the named pools, and gets the shared addresses. Services that request a named pool keep their addresses in this pool. Advertisements that list a named pool also apply to this pool, unless the named pool exists and does not overlap this pool.
                    maxItems: 64
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 253
                  localSharing:
                    type: string
                    description: 'Experimental. Whether Services with externalTrafficPolicy Local and the same metallb.io/allow-shared-ip annotation can share an address although they select different Pods: "Enabled" or "Disabled" (the default). The address is announced from the nodes that have ready Pods for the most Services, and a Service without a Pod on these nodes is unreachable. Cannot be enabled while upstream MetalLB speakers are present.'
                    enum:
                    - Disabled
                    - Enabled
          status:
            type: object
            default:
              observedGeneration: -1
              assignedIPv4: 0
              assignedIPv6: 0
              availableIPv4: 0
              availableIPv6: 0
            description: Whether the controller accepted the pool, and how many of its addresses are in use.
            required:
            - assignedIPv4
            - assignedIPv6
            - availableIPv4
            - availableIPv6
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
                description: Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the largest signed 64-bit integer.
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: l2advertisements.metallb.io
  annotations:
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: metallbs.metallb.io
  annotations:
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicebgpstatuses.metallb.io
  annotations:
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicel2statuses.metallb.io
  annotations:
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
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: manager-account
  namespace: metallb-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: controller
  namespace: metallb-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: speaker
  namespace: metallb-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: frr-k8s-daemon
  namespace: metallb-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: metrics-reader
  namespace: metallb-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: webhook-server
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-manager-role
rules:
- apiGroups:
  - metallb.io
  resources:
  - metallbs
  - addresspools
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - metallbs/status
  - addresspools/status
  verbs:
  - patch
- apiGroups:
  - metallb.io
  resources:
  - metallbs/finalizers
  verbs:
  - update
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - list
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  verbs:
  - list
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  resourceNames:
  - kubernetes
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - configmaps
  resourceNames:
  - kube-proxy
  - microshift-version
  verbs:
  - get
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - addresspools.metallb.io
  - bfdprofiles.metallb.io
  - bgpadvertisements.metallb.io
  - bgppeers.metallb.io
  - communities.metallb.io
  - configurationstates.metallb.io
  - ipaddresspools.metallb.io
  - l2advertisements.metallb.io
  - metallbs.metallb.io
  - servicebgpstatuses.metallb.io
  - servicel2statuses.metallb.io
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  resourceNames:
  - frr-k8s-validating-webhook-configuration
  verbs:
  - create
  - delete
  - get
  - patch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  verbs:
  - list
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - frrconfigurations
  verbs:
  - delete
  - list
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - bgpsessionstates.frrk8s.metallb.io
  - frrconfigurations.frrk8s.metallb.io
  - frrk8sconfigurations.frrk8s.metallb.io
  - frrnodestates.frrk8s.metallb.io
  verbs:
  - create
  - get
  - patch
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  resourceNames:
  - kube-rbac-proxy
  - metallb-system:controller
  - metallb-system:speaker
  verbs:
  - delete
  - get
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterroles
  resourceNames:
  - metallb-node-failure
  verbs:
  - bind
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  resourceNames:
  - metallb-node-failure
  verbs:
  - create
  - delete
  - get
  - patch
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  verbs:
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  resourceNames:
  - metallb-node-failure
  - metallb-write-restrictions
  verbs:
  - create
  - delete
  - get
  - patch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  verbs:
  - list
  - watch
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-manager-rolebinding
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-manager-role
subjects:
- kind: ServiceAccount
  name: manager-account
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-manager-role
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  - secrets
  - services
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - ""
  resources:
  - serviceaccounts
  verbs:
  - delete
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - create
  - delete
  - list
- apiGroups:
  - ""
  resources:
  - resourcequotas
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - get
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - monitoring.coreos.com
  resources:
  - podmonitors
  - prometheusrules
  - servicemonitors
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - addresspools
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - patch
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles/status
  - bgpadvertisements/status
  - bgppeers/status
  - communities/status
  - ipaddresspools/status
  - l2advertisements/status
  verbs:
  - update
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - delete
  - get
  - update
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  resourceNames:
  - config-watcher
  - controller
  - pod-lister
  - speaker
  verbs:
  - delete
  - get
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - roles
  resourceNames:
  - controller
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-manager-rolebinding
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-manager-role
subjects:
- kind: ServiceAccount
  name: manager-account
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-controller
rules:
- apiGroups:
  - ""
  resources:
  - namespaces
  - nodes
  - services
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - services/status
  verbs:
  - patch
  - update
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - servicel2statuses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - servicecidrs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  resourceNames:
  - kubernetes
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - k8s.ovn.org
  resources:
  - egressips
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - config.openshift.io
  resources:
  - infrastructures
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-controller
subjects:
- kind: ServiceAccount
  name: controller
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-controller
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  resourceNames:
  - metallb-memberlist
  verbs:
  - delete
  - patch
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - update
  - watch
- apiGroups:
  - metallb.io
  resources:
  - configurationstates/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - configmaps
  resourceNames:
  - metallb-retained-addresses
  verbs:
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - deployments
  resourceNames:
  - controller
  verbs:
  - get
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  resourceNames:
  - metallb-controller
  verbs:
  - create
  - delete
  - get
  - update
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - ipaddresspools/status
  - l2advertisements/status
  verbs:
  - patch
  - update
- apiGroups:
  - metallb.io
  resources:
  - addresspools
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - addresspools/status
  - bfdprofiles/status
  - bgpadvertisements/status
  - bgppeers/status
  - communities/status
  verbs:
  - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-controller
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-controller
subjects:
- kind: ServiceAccount
  name: controller
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-node-failure
rules:
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
- apiGroups:
  - ""
  resources:
  - pods/status
  verbs:
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-speaker
rules:
- apiGroups:
  - ""
  resources:
  - namespaces
  - nodes
  - services
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  - servicel2statuses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - frrconfigurations
  verbs:
  - create
  - delete
  - get
  - list
  - update
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates
  - frrnodestates
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-speaker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-speaker
subjects:
- kind: ServiceAccount
  name: speaker
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-pod-lister
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - pods
  - secrets
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - servicebgpstatuses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - ipaddresspools
  - l2advertisements
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-pod-lister
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-pod-lister
subjects:
- kind: ServiceAccount
  name: speaker
  namespace: metallb-system
- kind: ServiceAccount
  name: controller
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-speaker
  namespace: metallb-system
rules:
- apiGroups:
  - apps
  resources:
  - daemonsets
  resourceNames:
  - speaker
  verbs:
  - get
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates
  verbs:
  - create
  - delete
  - list
  - update
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates/status
  verbs:
  - update
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  - configurationstates/status
  - servicebgpstatuses
  - servicebgpstatuses/status
  - servicel2statuses
  - servicel2statuses/status
  verbs:
  - '*'
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-speaker
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-speaker
subjects:
- kind: ServiceAccount
  name: speaker
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-webhook-configuration
rules:
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  resourceNames:
  - metallb-operator-webhook-configuration
  verbs:
  - get
  - list
  - update
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-webhook-configuration
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-webhook-configuration
subjects:
- kind: ServiceAccount
  name: manager-account
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-webhook-service
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  resourceNames:
  - metallb-operator-webhook-server-cert
  verbs:
  - get
  - list
  - update
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-webhook-service
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-webhook-service
subjects:
- kind: ServiceAccount
  name: manager-account
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-webhook-configuration
rules:
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  resourceNames:
  - metallb-webhook-configuration
  verbs:
  - get
  - list
  - update
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - bgppeers.metallb.io
  verbs:
  - get
  - list
  - update
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-webhook-configuration
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-webhook-configuration
subjects:
- kind: ServiceAccount
  name: webhook-server
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-webhook-service
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  resourceNames:
  - metallb-webhook-cert
  verbs:
  - get
  - list
  - update
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-webhook-service
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-webhook-service
subjects:
- kind: ServiceAccount
  name: webhook-server
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-webhook-server
rules:
- apiGroups:
  - ""
  resources:
  - namespaces
  - nodes
  - services
  verbs:
  - list
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - servicecidrs
  verbs:
  - list
  - watch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  resourceNames:
  - kubernetes
  verbs:
  - list
  - watch
- apiGroups:
  - k8s.ovn.org
  resources:
  - egressips
  verbs:
  - list
  - watch
- apiGroups:
  - config.openshift.io
  resources:
  - infrastructures
  verbs:
  - list
  - watch
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-webhook-server
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-webhook-server
subjects:
- kind: ServiceAccount
  name: webhook-server
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-webhook-server
  namespace: metallb-system
rules:
- apiGroups:
  - metallb.io
  resources:
  - addresspools
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - l2advertisements
  - metallbs
  verbs:
  - list
  - watch
- apiGroups:
  - metallb.io
  resources:
  - ipaddresspools
  verbs:
  - list
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - configmaps
  - pods
  verbs:
  - list
- apiGroups:
  - apps
  resources:
  - daemonsets
  resourceNames:
  - speaker
  verbs:
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-webhook-server
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-webhook-server
subjects:
- kind: ServiceAccount
  name: webhook-server
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-kube-rbac-proxy
rules:
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-kube-rbac-proxy
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-kube-rbac-proxy
subjects:
- kind: ServiceAccount
  name: controller
  namespace: metallb-system
- kind: ServiceAccount
  name: speaker
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-frr-k8s-daemon
rules:
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates
  - frrconfigurations
  - frrnodestates
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - update
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates/status
  - frrconfigurations/status
  - frrnodestates/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - frrconfigurations/finalizers
  verbs:
  - update
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - frrk8sconfigurations
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  resourceNames:
  - frr-k8s-validating-webhook-configuration
  verbs:
  - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-frr-k8s-daemon
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-frr-k8s-daemon
subjects:
- kind: ServiceAccount
  name: frr-k8s-daemon
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-frr-k8s-daemon-role
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  resourceNames:
  - frr-k8s-webhook-server-cert
  verbs:
  - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-frr-k8s-daemon-rolebinding
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-frr-k8s-daemon-role
subjects:
- kind: ServiceAccount
  name: frr-k8s-daemon
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: metallb-operator-frr-k8s-nodestate-cleaner-role
  namespace: metallb-system
rules:
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - frrnodestates
  verbs:
  - get
  - list
  - watch
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: metallb-operator-frr-k8s-nodestate-cleaner-rolebinding
  namespace: metallb-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metallb-operator-frr-k8s-nodestate-cleaner-role
subjects:
- kind: ServiceAccount
  name: frr-k8s-daemon
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-frr-k8s-proxy
rules:
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-frr-k8s-proxy
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-frr-k8s-proxy
subjects:
- kind: ServiceAccount
  name: frr-k8s-daemon
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:metallb-operator-metrics-reader
rules:
- nonResourceURLs:
  - /metrics
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metallb-operator-metrics-reader
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:metallb-operator-metrics-reader
subjects:
- kind: ServiceAccount
  name: metrics-reader
  namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-metrics-reader
rules:
- nonResourceURLs:
  - /metrics
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-tools-view
rules:
- apiGroups:
  - ""
  resources:
  - events
  - namespaces
  - nodes
  - pods
  - services
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - serviceaccounts
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - configmaps
  resourceNames:
  - config
  - kube-proxy
  - metallb-excludel2
  - metallb-retained-addresses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  - servicecidrs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - k8s.ovn.org
  resources:
  - egressips
  verbs:
  - list
- apiGroups:
  - config.openshift.io
  resources:
  - infrastructures
  verbs:
  - list
- apiGroups:
  - metallb.io
  resources:
  - addresspools
  - bfdprofiles
  - bgpadvertisements
  - bgppeers
  - communities
  - configurationstates
  - ipaddresspools
  - l2advertisements
  - metallbs
  - servicebgpstatuses
  - servicel2statuses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - gateways
  verbs:
  - get
- apiGroups:
  - frrk8s.metallb.io
  resources:
  - bgpsessionstates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - bgppeers.metallb.io
  verbs:
  - get
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  - clusterroles
  - rolebindings
  - roles
  verbs:
  - list
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  resourceNames:
  - metallb-manager-rolebinding
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-tools-probe
rules:
- apiGroups:
  - metallb.io
  resources:
  - configurationstates
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-tools-rebalance
rules:
- apiGroups:
  - metallb.io
  resources:
  - servicel2statuses
  verbs:
  - patch
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metallb-operator
  namespace: metallb-system
spec:
  podSelector:
    matchLabels:
      app: metallb
      component: operator
  policyTypes:
  - Egress
  - Ingress
  ingress:
  - ports:
    - protocol: TCP
      port: webhook
    - protocol: TCP
      port: metricshttps
  egress:
  - ports:
    - protocol: TCP
  - ports:
    - protocol: UDP
      port: 53
    - protocol: TCP
      port: 53
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metallb-webhook-service
  namespace: metallb-system
spec:
  podSelector:
    matchLabels:
      app: metallb
      component: webhook-server
  policyTypes:
  - Egress
  - Ingress
  ingress:
  - ports:
    - protocol: TCP
      port: webhook
    - protocol: TCP
      port: metricshttps
  egress:
  - ports:
    - protocol: TCP
  - ports:
    - protocol: UDP
      port: 53
    - protocol: TCP
      port: 53
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metallb-tools
  namespace: metallb-system
spec:
  podSelector:
    matchLabels:
      run: metallb-tools
  policyTypes:
  - Egress
  - Ingress
  egress:
  - {}
---
apiVersion: v1
kind: Secret
metadata:
  name: metallb-operator-webhook-server-cert
  namespace: metallb-system
---
apiVersion: v1
kind: Service
metadata:
  name: metallb-operator-webhook-service
  namespace: metallb-system
spec:
  selector:
    app: metallb
    component: operator
  ports:
  - protocol: TCP
    port: 443
    targetPort: 9443
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: metallb-operator-webhook-configuration
webhooks:
- name: metallbvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-operator-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-metallb
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - metallbs
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: addresspoolvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-operator-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-addresspool
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - UPDATE
    resources:
    - addresspools
    scope: '*'
  sideEffects: None
- name: addresspoolcreationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-operator-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-addresspool
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    resources:
    - addresspools
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
---
apiVersion: v1
kind: Secret
metadata:
  name: metallb-webhook-cert
  namespace: metallb-system
---
apiVersion: v1
kind: Service
metadata:
  name: metallb-webhook-service
  namespace: metallb-system
spec:
  selector:
    app: metallb
    component: webhook-server
  ports:
  - protocol: TCP
    port: 443
    targetPort: 9443
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: metallb-webhook-configuration
webhooks:
- name: bgppeersvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta2-bgppeer
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta2
    operations:
    - UPDATE
    resources:
    - bgppeers
    scope: '*'
  sideEffects: None
- name: bfdprofilevalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-bfdprofile
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    resources:
    - bfdprofiles
    scope: '*'
  sideEffects: None
- name: bgpadvertisementvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-bgpadvertisement
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - UPDATE
    resources:
    - bgpadvertisements
    scope: '*'
  sideEffects: None
- name: communityvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-community
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - communities
    scope: '*'
  sideEffects: None
- name: ipaddresspoolvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-ipaddresspool
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - UPDATE
    resources:
    - ipaddresspools
    scope: '*'
  sideEffects: None
- name: l2advertisementvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-l2advertisement
  failurePolicy: Fail
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - UPDATE
    resources:
    - l2advertisements
    scope: '*'
  sideEffects: None
- name: bfdprofiledeletionwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-bfdprofile
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - DELETE
    resources:
    - bfdprofiles
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: ipaddresspoolplanwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /plan-metallb-io-v1beta1-ipaddresspool
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - DELETE
    resources:
    - ipaddresspools
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: l2advertisementplanwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /plan-metallb-io-v1beta1-l2advertisement
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - DELETE
    resources:
    - l2advertisements
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: bgpadvertisementplanwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /plan-metallb-io-v1beta1-bgpadvertisement
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - DELETE
    resources:
    - bgpadvertisements
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: addresspoolplanwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /plan-metallb-io-v1beta1-addresspool
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    - DELETE
    resources:
    - addresspools
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: bgppeercreationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta2-bgppeer
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta2
    operations:
    - CREATE
    resources:
    - bgppeers
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: bgpadvertisementcreationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-bgpadvertisement
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    resources:
    - bgpadvertisements
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: ipaddresspoolcreationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-ipaddresspool
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    resources:
    - ipaddresspools
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: l2advertisementcreationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-l2advertisement
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    resources:
    - l2advertisements
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: communitydeletionwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate-metallb-io-v1beta1-community
  failurePolicy: Ignore
  rules:
  - apiGroups:
    - metallb.io
    apiVersions:
    - v1beta1
    operations:
    - DELETE
    resources:
    - communities
    scope: '*'
  sideEffects: None
  timeoutSeconds: 3
- name: configmapvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: metallb-webhook-service
      namespace: metallb-system
      path: /validate--v1-configmap
  failurePolicy: Ignore
  sideEffects: None
  timeoutSeconds: 3
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: metallb-operator-webhook-server
  namespace: metallb-system
  labels:
    app: metallb
    component: webhook-server
    metallb.io/version: 1.1.0
spec:
  replicas: 1
  selector:
    matchLabels:
      app: metallb
      component: webhook-server
  template:
    metadata:
      labels:
        app: metallb
        component: webhook-server
    spec:
      serviceAccountName: webhook-server
      terminationGracePeriodSeconds: 10
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 5
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: kubernetes.io/arch
                operator: In
                values:
                - amd64
                - arm64
      securityContext:
        runAsUser: 65534
        runAsNonRoot: true
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: webhook-server
        image: localhost/metallb:v1.1.0
        command:
        - /controller
        args:
        - --webhook-mode=onlywebhook
        - --port=9120
        - --health-probe-port=17472
        - --log-level=info
        env:
        - name: METALLB_POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: SERVICE_ACCOUNT_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: spec.serviceAccountName
        - name: TLS_CIPHER_SUITES
          valueFrom:
            configMapKeyRef:
              name: metallb-tls-config
              key: TLS_CIPHER_SUITES
              optional: true
        - name: TLS_CURVE_PREFERENCES
          valueFrom:
            configMapKeyRef:
              name: metallb-tls-config
              key: TLS_CURVE_PREFERENCES
              optional: true
        - name: TLS_MIN_VERSION
          valueFrom:
            configMapKeyRef:
              name: metallb-tls-config
              key: TLS_MIN_VERSION
              optional: true
        ports:
        - name: webhook
          containerPort: 9443
          protocol: TCP
        - name: metricshttps
          containerPort: 9120
          protocol: TCP
        resources:
          requests:
            cpu: 50m
            memory: 64Mi
        livenessProbe:
          httpGet:
            path: /healthz
            port: 17472
          initialDelaySeconds: 10
          periodSeconds: 10
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: 17472
          initialDelaySeconds: 1
          periodSeconds: 2
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 15
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
  revisionHistoryLimit: 3
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: metallb-operator-controller-manager
  namespace: metallb-system
  labels:
    app: metallb
    component: operator
    control-plane: controller-manager
    metallb.io/version: 1.1.0
spec:
  replicas: 1
  selector:
    matchLabels:
      control-plane: controller-manager
  template:
    metadata:
      labels:
        app: metallb
        component: operator
        control-plane: controller-manager
    spec:
      serviceAccountName: manager-account
      terminationGracePeriodSeconds: 10
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 5
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: kubernetes.io/arch
                operator: In
                values:
                - amd64
                - arm64
      securityContext:
        runAsUser: 65534
        runAsNonRoot: true
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: manager
        image: localhost/metallb:v1.1.0
        command:
        - /manager
        args:
        - --enable-leader-election
        - --metrics-addr=:9120
        - --external-metallb-webhook-server
        env:
        - name: OPERATOR_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_TEMPLATE_HASH
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.labels['pod-template-hash']
        - name: SERVICE_ACCOUNT_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: spec.serviceAccountName
        - name: CONTROLLER_IMAGE
          value: localhost/metallb:v1.1.0
        - name: FRRK8S_EXTERNAL_NAMESPACE
          value: frr-k8s-system
        - name: IMAGE_ARCHITECTURES
          value: amd64,arm64
        - name: SPEAKER_IMAGE
          value: localhost/metallb:v1.1.0
        ports:
        - name: webhook
          containerPort: 9443
          protocol: TCP
        - name: metricshttps
          containerPort: 9120
          protocol: TCP
        - name: health
          containerPort: 8080
          protocol: TCP
        resources:
          requests:
            cpu: 50m
            memory: 64Mi
        livenessProbe:
          httpGet:
            path: /healthz
            port: 8080
          initialDelaySeconds: 15
          periodSeconds: 20
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 3
        readinessProbe:
          httpGet:
            path: /readyz
            port: 8080
          initialDelaySeconds: 1
          periodSeconds: 5
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 6
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
