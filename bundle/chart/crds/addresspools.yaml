apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: addresspools.metallb.io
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
