apiVersion: operators.coreos.com/v1alpha1
kind: ClusterServiceVersion
metadata:
  name: metallb-operator.v1.1.0
  namespace: placeholder
  labels:
    operatorframework.io/arch.amd64: supported
    operatorframework.io/arch.arm64: supported
    operatorframework.io/os.linux: supported
  annotations:
    alm-examples: |
      [
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "MetalLB",
          "metadata": {
            "name": "metallb"
          },
          "spec": {
            "logLevel": "info"
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "AddressPool",
          "metadata": {
            "name": "doc-example"
          },
          "spec": {
            "protocol": "layer2",
            "addresses": [
              "203.0.113.1-203.0.113.10"
            ],
            "autoAssign": true
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "IPAddressPool",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "addresses": [
              "192.0.2.0/28"
            ],
            "autoAssign": true
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "L2Advertisement",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "ipAddressPools": [
              "example"
            ]
          }
        },
        {
          "apiVersion": "metallb.io/v1beta2",
          "kind": "BGPPeer",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "myASN": 64512,
            "peerASN": 64513,
            "peerAddress": "192.0.2.254"
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "BGPPeer",
          "metadata": {
            "name": "example-v1beta1"
          },
          "spec": {
            "myASN": 64512,
            "peerASN": 64513,
            "peerAddress": "192.0.2.253"
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "BGPAdvertisement",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "ipAddressPools": [
              "example"
            ],
            "aggregationLength": 32,
            "communities": [
              "64512:7"
            ]
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "BFDProfile",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "receiveInterval": 300,
            "transmitInterval": 300,
            "detectMultiplier": 3
          }
        },
        {
          "apiVersion": "metallb.io/v1beta1",
          "kind": "Community",
          "metadata": {
            "name": "example"
          },
          "spec": {
            "communities": [
              {
                "name": "vpn-only",
                "value": "1234:1"
              }
            ]
          }
        }
      ]
    capabilities: Full Lifecycle
    categories: Networking
    certified: "false"
    containerImage: localhost/metallb:v1.1.0
    description: A load balancer for bare-metal Kubernetes clusters.
    features.operators.openshift.io/cnf: "false"
    features.operators.openshift.io/cni: "false"
    features.operators.openshift.io/csi: "false"
    features.operators.openshift.io/disconnected: "false"
    features.operators.openshift.io/fips-compliant: "false"
    features.operators.openshift.io/proxy-aware: "false"
    features.operators.openshift.io/tls-profiles: "true"
    features.operators.openshift.io/token-auth-aws: "false"
    features.operators.openshift.io/token-auth-azure: "false"
    features.operators.openshift.io/token-auth-gcp: "false"
    olm.skipRange: <1.1.0 || >=4.8.0 <6.0.0
    operatorframework.io/suggested-namespace: metallb-system
    operatorframework.io/suggested-namespace-template: '{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"metallb-system","labels":{"control-plane":"controller-manager","pod-security.kubernetes.io/audit":"privileged","pod-security.kubernetes.io/enforce":"privileged","pod-security.kubernetes.io/warn":"privileged"}}}'
    operators.operatorframework.io/internal-objects: '["configurationstates.metallb.io","servicebgpstatuses.metallb.io","servicel2statuses.metallb.io"]'
    support: Community
spec:
  displayName: MetalLB Operator
  description: |-
    MetalLB implements Services of type LoadBalancer on bare-metal clusters. It assigns each Service an IP address from the pools that you configure, and announces the address with ARP and NDP (layer 2) or with BGP.

    To deploy MetalLB, create a `MetalLB` resource named `metallb` in the operator's namespace. Then create an `IPAddressPool`, and an `L2Advertisement` or a `BGPAdvertisement` that announces it. The older `AddressPool` resource is also supported.

    The `PlatformSupported` condition of the `MetalLB` resource reports whether MetalLB can work on this cluster. MetalLB is incompatible with IP failover (keepalived), so remove IP failover before you install MetalLB.

    This operator requires Kubernetes 1.26 or later and, because it includes NetworkPolicies, Operator Lifecycle Manager (OLM) v0.32 or later. On OpenShift 4.13 to 4.19, it requires a patch release from September 2025 or later.

    This is an independent implementation of MetalLB. The upstream MetalLB project does not maintain or support it.
  version: 1.1.0
  minKubeVersion: 1.26.0
  maturity: stable
  provider:
    name: MetalLB in Swift
    url: https://example.org/metallb
  keywords:
  - metallb
  - loadbalancer
  - bgp
  - arp
  - bare-metal
  links:
  - name: Source code and documentation
    url: https://example.org/metallb
  icon:
  - base64data: PHN2ZyB4bWxucz0iaHR0cDovL3d3dy53My5vcmcvMjAwMC9zdmciIHZpZXdCb3g9IjAgMCA2NCA2NCI+PGcgc3Ryb2tlPSIjMzI2Y2U1IiBzdHJva2Utd2lkdGg9IjQiIGZpbGw9IiMzMjZjZTUiPjxwYXRoIGQ9Ik0zMiAzMkwxMiAxNk0zMiAzMkw1MiAxNk0zMiAzMkwxMiA1Mk0zMiAzMkw1MiA1MiIvPjxjaXJjbGUgY3g9IjMyIiBjeT0iMzIiIHI9IjgiLz48Y2lyY2xlIGN4PSIxMiIgY3k9IjE2IiByPSI0Ii8+PGNpcmNsZSBjeD0iNTIiIGN5PSIxNiIgcj0iNCIvPjxjaXJjbGUgY3g9IjEyIiBjeT0iNTIiIHI9IjQiLz48Y2lyY2xlIGN4PSI1MiIgY3k9IjUyIiByPSI0Ii8+PC9nPjwvc3ZnPg==
    mediatype: image/svg+xml
  installModes:
  - type: OwnNamespace
    supported: false
  - type: SingleNamespace
    supported: false
  - type: MultiNamespace
    supported: false
  - type: AllNamespaces
    supported: true
  customresourcedefinitions:
    owned:
    - name: addresspools.metallb.io
      version: v1beta1
      kind: AddressPool
      displayName: Address Pool
      description: AddressPool defines a range of addresses for LoadBalancer Services together with the protocol that announces them. The operator writes all AddressPools to the ConfigMap named "config". For new installations, use IPAddressPool with an L2Advertisement or a BGPAdvertisement, which offer more options.
      specDescriptors:
      - path: protocol
        displayName: Protocol
        description: 'Protocol that announces the addresses: "layer2" (ARP and NDP) or "bgp".'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:layer2
        - urn:alm:descriptor:com.tectonic.ui:select:bgp
      - path: addresses
        displayName: Addresses
        description: IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
      - path: autoAssign
        displayName: Auto Assign
        description: Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address from this pool only if it requests the pool or one of its addresses. Defaults to true.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have.
      - path: extensions.replaces
        displayName: Replaces
        description: Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split, merge or rename pools without changing the address of a Service. This pool may overlap the named pools, and gets the shared addresses. Services that request a named pool keep their addresses in this pool.
      - path: bgpAdvertisements
        displayName: BGP Advertisements
        description: BGP attributes of the routes, for a pool whose protocol is "bgp". Each entry produces one route for each assigned address. If omitted, each address is advertised as a host route without communities.
      - path: bgpAdvertisements[0].aggregationLength
        displayName: Aggregation Length
        description: Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must not be larger than the pool's CIDR block.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: bgpAdvertisements[0].aggregationLengthV6
        displayName: Aggregation Length V6
        description: Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route per address. The resulting prefix must not be larger than the pool's CIDR block.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: bgpAdvertisements[0].localPref
        displayName: Local Pref
        description: BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: bgpAdvertisements[0].communities
        displayName: Communities
        description: Standard BGP communities to attach to the routes. Each entry is two numbers from 0 to 65535 separated by a colon, such as 64512:7.
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 if the operator has not processed the resource yet.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions
        displayName: Extensions
        description: Number of assigned and available addresses, as reported by the controller.
      - path: extensions.assignedIPv4
        displayName: Assigned I Pv4
        description: Number of IPv4 addresses that are assigned to Services. A shared address counts once.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.assignedIPv6
        displayName: Assigned I Pv6
        description: Number of IPv6 addresses that are assigned to Services. A shared address counts once.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.availableIPv4
        displayName: Available I Pv4
        description: Number of IPv4 addresses that are not assigned.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.availableIPv6
        displayName: Available I Pv6
        description: Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the largest signed 64-bit integer.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
    - name: addresspools.metallb.io
      version: v1alpha1
      kind: AddressPool
      displayName: Address Pool
      description: AddressPool defines a range of addresses for LoadBalancer Services together with the protocol that announces them. The operator writes all AddressPools to the ConfigMap named "config". For new installations, use IPAddressPool with an L2Advertisement or a BGPAdvertisement, which offer more options.
      specDescriptors:
      - path: name
        displayName: Name
        description: Ignored. The name of the pool is metadata.name.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: protocol
        displayName: Protocol
        description: 'Protocol that announces the addresses: "layer2" (ARP and NDP) or "bgp".'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:layer2
        - urn:alm:descriptor:com.tectonic.ui:select:bgp
      - path: addresses
        displayName: Addresses
        description: IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
      - path: autoAssign
        displayName: Auto Assign
        description: Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address from this pool only if it requests the pool or one of its addresses. Defaults to true.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have.
      - path: extensions.replaces
        displayName: Replaces
        description: Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split, merge or rename pools without changing the address of a Service. This pool may overlap the named pools, and gets the shared addresses. Services that request a named pool keep their addresses in this pool.
      - path: bgpAdvertisements
        displayName: BGP Advertisements
        description: BGP attributes of the routes, for a pool whose protocol is "bgp". Each entry produces one route for each assigned address. If omitted, each address is advertised as a host route without communities.
      - path: bgpAdvertisements[0].aggregationLength
        displayName: Aggregation Length
        description: Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must not be larger than the pool's CIDR block.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: bgpAdvertisements[0].aggregationLengthV6
        displayName: Aggregation Length V6
        description: Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route per address. The resulting prefix must not be larger than the pool's CIDR block.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: bgpAdvertisements[0].localPref
        displayName: Local Pref
        description: BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: bgpAdvertisements[0].communities
        displayName: Communities
        description: Standard BGP communities to attach to the routes. Each entry is two numbers from 0 to 65535 separated by a colon, such as 64512:7.
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 if the operator has not processed the resource yet.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions
        displayName: Extensions
        description: Number of assigned and available addresses, as reported by the controller.
      - path: extensions.assignedIPv4
        displayName: Assigned I Pv4
        description: Number of IPv4 addresses that are assigned to Services. A shared address counts once.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.assignedIPv6
        displayName: Assigned I Pv6
        description: Number of IPv6 addresses that are assigned to Services. A shared address counts once.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.availableIPv4
        displayName: Available I Pv4
        description: Number of IPv4 addresses that are not assigned.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.availableIPv6
        displayName: Available I Pv6
        description: Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the largest signed 64-bit integer.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
    - name: bfdprofiles.metallb.io
      version: v1beta1
      kind: BFDProfile
      displayName: BFD Profile
      description: BFDProfile defines the timers and options for Bidirectional Forwarding Detection (BFD, RFC 5880), which detects a failed BGP peer much faster than the BGP hold timer. To use a profile, set spec.bfdProfile of a BGPPeer to its name.
      specDescriptors:
      - path: receiveInterval
        displayName: Receive Interval
        description: Minimum interval at which the node can receive BFD control packets, in milliseconds, from 10 to 60000. Defaults to 300.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: transmitInterval
        displayName: Transmit Interval
        description: Minimum interval at which the node sends BFD control packets, in milliseconds, from 10 to 60000. Defaults to 300.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: detectMultiplier
        displayName: Detect Multiplier
        description: Number of consecutive missed control packets, from 2 to 255, after which the peer declares the session down. Defaults to 3. The peer's detection time is this number multiplied by the negotiated transmit interval.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: echoInterval
        displayName: Echo Interval
        description: Minimum interval between BFD echo packets, in milliseconds, from 10 to 60000. Defaults to 50. The node sends echo packets only if echoMode is true, but the interval always applies to the peer's echo packets.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: echoMode
        displayName: Echo Mode
        description: Whether the node sends BFD echo packets, which the peer loops back. Echo mode is not available on multihop sessions, and the FRR backends support it for IPv4 only. Defaults to false.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: passiveMode
        displayName: Passive Mode
        description: Whether the node waits for the peer to send the first BFD control packet. At least one side of a session must be active. Defaults to false.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: minimumTtl
        displayName: Minimum TTL
        description: Lowest TTL that is accepted in incoming BFD control packets, from 1 to 254. Applies to multihop sessions only. If omitted, the native backend accepts any TTL, and FRR requires 254.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: bgpadvertisements.metallb.io
      version: v1beta1
      kind: BGPAdvertisement
      displayName: BGP Advertisement
      description: BGPAdvertisement advertises the assigned addresses of IPAddressPools to BGP peers and sets the attributes of the routes.
      specDescriptors:
      - path: aggregationLength
        displayName: Aggregation Length
        description: Prefix length of the advertised IPv4 routes, from 1 to 32. Defaults to 32, which advertises one route per address. With 24, for example, 192.0.2.10 is advertised as 192.0.2.0/24. The resulting prefix must not be larger than the pool's CIDR block.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: aggregationLengthV6
        displayName: Aggregation Length V6
        description: Prefix length of the advertised IPv6 routes, up to 128. Defaults to 128, which advertises one route per address. The resulting prefix must not be larger than the pool's CIDR block.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: localPref
        displayName: Local Pref
        description: BGP LOCAL_PREF attribute of the routes. Routers prefer the route with the highest value. Applies to iBGP sessions only and has no effect on eBGP sessions. A value of 0 is the same as omitting the field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: asPathPrepend
        displayName: AS Path Prepend
        description: Number of extra times to prepend the local ASN to the AS path, up to 10. Routers prefer shorter paths, so use this to mark a backup site. Applies to eBGP sessions only. The frr-k8s backends require frr-k8s 0.0.27 or later. A value of 0 is the same as omitting the field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: communities
        displayName: Communities
        description: BGP communities to attach to the routes. Each entry is a standard community, such as 64512:7, a large community, such as large:64512:1:2, or a name that is defined in a Community resource.
      - path: ipAddressPools
        displayName: IP Address Pools
        description: Names of the IPAddressPools to advertise. If both this field and ipAddressPoolSelectors are empty, all pools are advertised.
      - path: ipAddressPoolSelectors
        displayName: IP Address Pool Selectors
        description: Label selectors for the IPAddressPools to advertise, in addition to the pools in ipAddressPools. A pool must match at least one selector. If both fields are empty, all pools are advertised.
      - path: ipAddressPoolSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: ipAddressPoolSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: ipAddressPoolSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: ipAddressPoolSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: ipAddressPoolSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: nodeSelectors
        displayName: Node Selectors
        description: Label selectors for the nodes that advertise the routes. A node must match at least one selector. If empty, all nodes that run a speaker are eligible.
      - path: nodeSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: nodeSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: nodeSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: peers
        displayName: Peers
        description: Names of the BGPPeers that receive the routes. If empty, all peers receive them.
      - path: serviceSelectors
        displayName: Service Selectors
        description: Label selectors for the Services to advertise. A Service must match at least one selector. If empty, all Services with an address from the selected pools are advertised. Cannot be combined with route aggregation (aggregationLength or aggregationLengthV6).
      - path: serviceSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: serviceSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: serviceSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
      - path: extensions.med
        displayName: MED
        description: BGP MULTI_EXIT_DISC (MED) attribute of the routes. Among routes from the same AS, routers prefer the lowest value. If omitted, MetalLB does not set a MED. Not supported by the frr-k8s backends.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.linkBandwidth
        displayName: Link Bandwidth
        description: Source of the link bandwidth extended community, which routers use for weighted ECMP. With "None" (the default), routes do not carry the community. With "Endpoints", the bandwidth is proportional to the number of ready endpoints on the node. "Endpoints" applies only to Services with the Local external traffic policy, cannot be combined with route aggregation, and is not supported by the frr-k8s backends.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:None
        - urn:alm:descriptor:com.tectonic.ui:select:Endpoints
      - path: extensions.maxNextHops
        displayName: Max Next Hops
        description: Maximum number of nodes that advertise each Service. Use this if the router limits the number of ECMP paths. If omitted, all eligible nodes advertise the Service. Cannot be combined with route aggregation.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.extendedCommunities
        displayName: Extended Communities
        description: BGP extended communities to attach to the routes. Each entry is a route target, such as rt:64512:7, or a site of origin, such as soo:192.0.2.1:7. Not supported by the frr-k8s backends.
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: bgppeers.metallb.io
      version: v1beta2
      kind: BGPPeer
      displayName: BGP Peer
      description: BGPPeer defines a router that the speakers establish BGP sessions with. Each selected node has its own session. A BGPAdvertisement determines which routes the router receives.
      specDescriptors:
      - path: myASN
        displayName: My ASN
        description: Autonomous system number (ASN) of the nodes, from 1 to 4294967295. The session is iBGP if the router has the same ASN, and eBGP otherwise.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: peerASN
        displayName: Peer ASN
        description: Autonomous system number (ASN) of the router, from 1 to 4294967295. Set either peerASN or dynamicASN.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: dynamicASN
        displayName: Dynamic ASN
        description: Accepts the ASN that the router sends instead of requiring a specific number. If set to "internal", the router must have the same ASN as the node. If set to "external", it must have a different ASN. Set either peerASN or dynamicASN.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:internal
        - urn:alm:descriptor:com.tectonic.ui:select:external
      - path: localASN
        displayName: Local ASN
        description: ASN to present to this router instead of myASN. Use this with the FRR backends, which allow only one myASN per node and VRF. The FRR backends support it for eBGP sessions only.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: peerAddress
        displayName: Peer Address
        description: IPv4 or IPv6 address of the router. Host names are not supported. Set either "peerAddress" or "interface".
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: interface
        displayName: Interface
        description: Name of the node's network interface for an unnumbered BGP session, such as eth1. The speaker discovers the router's IPv6 link-local address on this interface. Set either "peerAddress" or "interface".
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: sourceAddress
        displayName: Source Address
        description: Local IP address to connect from. The address must exist on the node, so this field is usually combined with nodeSelectors. If omitted, the kernel selects the source address.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: peerPort
        displayName: Peer Port
        description: TCP port of the router, up to 16384. Defaults to 179.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: holdTime
        displayName: Hold Time
        description: BGP hold time to propose, as a duration such as 90s. The session uses the lower of this value and the router's hold time, and closes if no message arrives within that time. Must be from 3s to 65535s, or 0s to disable the timer. Defaults to three times keepaliveTime. If both holdTime and keepaliveTime are omitted, the native backend uses 90s, and the FRR backends use FRR's default.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: keepaliveTime
        displayName: Keepalive Time
        description: Interval between BGP KEEPALIVE messages, as a duration such as 30s. Must not exceed holdTime. Defaults to one third of the hold time. The native backend never uses an interval longer than that. A value of 0s is the same as omitting the field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: connectTime
        displayName: Connect Time
        description: Time to wait between connection attempts, as a duration in whole seconds from 1s to 65535s. If omitted, the native backend retries within 1 second, or within 5 seconds after a configuration error. The FRR backends use FRR's default, except that the frr backend retries an unnumbered peer every 5 seconds.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: routerID
        displayName: Router ID
        description: BGP router ID of the node, written as an IPv4 address. If omitted, the native backend uses the node's first IPv4 address, or a hash of the node name if the node has no IPv4 address. With the FRR backends, all peers of a node must use the same router ID.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors
        displayName: Node Selectors
        description: Label selectors for the nodes that connect to this router. A node must match at least one selector. If empty, all nodes that run a speaker connect.
      - path: nodeSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: nodeSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: nodeSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: password
        displayName: Password
        description: Password for TCP MD5 authentication (RFC 2385), up to 80 bytes. The FRR backends do not allow spaces. Anyone who can read this resource can read the password, so prefer passwordSecret. Cannot be combined with passwordSecret.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: passwordSecret
        displayName: Password Secret
        description: Secret whose "password" key contains the password for TCP MD5 authentication. The Secret must have the type kubernetes.io/basic-auth and be in MetalLB's namespace. Cannot be combined with the "password" field.
      - path: passwordSecret.name
        displayName: Name
        description: Name of the Secret.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: passwordSecret.namespace
        displayName: Namespace
        description: Ignored. MetalLB always reads the Secret from its own namespace.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: bfdProfile
        displayName: BFD Profile
        description: Name of the BFDProfile to use for fast failure detection. The router must also have BFD enabled. If omitted, the session does not use BFD.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: enableGracefulRestart
        displayName: Enable Graceful Restart
        description: Whether to use BGP graceful restart (RFC 4724), which lets the router keep a node's routes while its speaker restarts. Defaults to true with the native backend and to false with the FRR backends. The restart time is extensions.gracefulRestartTime. The value cannot be changed after it is set.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: ebgpMultiHop
        displayName: EBGP Multi Hop
        description: Set to true if the router is an eBGP peer that is more than one hop away. BFD then also uses a multihop session. Not allowed if peerASN equals myASN. Defaults to false.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: vrf
        displayName: VRF
        description: Name of the node's Linux VRF device in which the session is established. If omitted, the session uses the default VRF.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: disableMP
        displayName: Disable MP
        description: Deprecated and ignored. Use dualStackAddressFamily to select the address families of a session.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: dualStackAddressFamily
        displayName: Dual Stack Address Family
        description: Whether to advertise both IPv4 and IPv6 routes over the session. Defaults to false, which advertises only routes of the same address family as peerAddress. Unnumbered sessions always carry both families.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
      - path: extensions.ttlSecurityHops
        displayName: TTL Security Hops
        description: Enables TTL security (GTSM, RFC 5082) and sets the maximum number of hops to the router, from 1 to 254. Packets from farther away are dropped. The router must also have TTL security enabled. Must be at least 2 if ebgpMultiHop is true. Not supported by the frr-k8s backends.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.gracefulRestartTime
        displayName: Graceful Restart Time
        description: How long the router keeps a node's routes while its speaker restarts, as a duration in whole seconds from 1s to 4095s. Defaults to 120s if enableGracefulRestart is true, and to 15s if that field is omitted. The frr backend uses the longest time of all peers in a VRF. The frr-k8s backends ignore this field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.connectionMode
        displayName: Connection Mode
        description: Which side can initiate the TCP connection. With "Active" (the default), only the speakers do. With "ActiveAndPassive", the speakers also accept connections from the router. A speaker listens on TCP port 179 only while at least one of its BGPPeers uses "ActiveAndPassive", which requires the native backend.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Active
        - urn:alm:descriptor:com.tectonic.ui:select:ActiveAndPassive
      - path: extensions.returnPath
        displayName: Return Path
        description: Experimental. Path of the replies to requests that arrive from this router. With "DefaultRoute" (the default), replies follow the routing table of the node. With "Peer", replies from the pools that are advertised to the router are sent back through the router. The peerAddress must then be in a subnet of the node, and interface, vrf, ebgpMultiHop and dualStackAddressFamily must not be set. "Peer" takes effect only if spec.extensions.returnPaths.mode is Enabled in the MetalLB resource.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:DefaultRoute
        - urn:alm:descriptor:com.tectonic.ui:select:Peer
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions. If the speakers report their sessions, SessionsEstablished is True while all are established, and its message is the count, such as 2/3.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: bgppeers.metallb.io
      version: v1beta1
      kind: BGPPeer
      displayName: BGP Peer
      description: BGPPeer defines a router that the speakers establish BGP sessions with. Each selected node has its own session. A BGPAdvertisement determines which routes the router receives.
      specDescriptors:
      - path: myASN
        displayName: My ASN
        description: Autonomous system number (ASN) of the nodes, from 1 to 4294967295. The session is iBGP if the router has the same ASN, and eBGP otherwise.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: peerASN
        displayName: Peer ASN
        description: Autonomous system number (ASN) of the router, from 1 to 4294967295.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: peerAddress
        displayName: Peer Address
        description: IPv4 or IPv6 address of the router. Host names are not supported.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: sourceAddress
        displayName: Source Address
        description: Local IP address to connect from. The address must exist on the node, so this field is usually combined with nodeSelectors. If omitted, the kernel selects the source address.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: peerPort
        displayName: Peer Port
        description: TCP port of the router, up to 16384. Defaults to 179.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: holdTime
        displayName: Hold Time
        description: BGP hold time to propose, as a duration such as 90s. The session uses the lower of this value and the router's hold time, and closes if no message arrives within that time. Must be from 3s to 65535s, or 0s to disable the timer. Defaults to three times keepaliveTime. If both holdTime and keepaliveTime are omitted, the native backend uses 90s, and the FRR backends use FRR's default.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: keepaliveTime
        displayName: Keepalive Time
        description: Interval between BGP KEEPALIVE messages, as a duration such as 30s. Must not exceed holdTime. Defaults to one third of the hold time. The native backend never uses an interval longer than that. A value of 0s is the same as omitting the field.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: routerID
        displayName: Router ID
        description: BGP router ID of the node, written as an IPv4 address. If omitted, the native backend uses the node's first IPv4 address, or a hash of the node name if the node has no IPv4 address. With the FRR backends, all peers of a node must use the same router ID.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors
        displayName: Node Selectors
        description: Label selectors for the nodes that connect to this router. A node must match at least one selector. If empty, all nodes that run a speaker connect.
      - path: nodeSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: nodeSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: nodeSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. This API version requires at least one value, but ignores the values for Exists and DoesNotExist.
      - path: password
        displayName: Password
        description: Password for TCP MD5 authentication (RFC 2385), up to 80 bytes. The FRR backends do not allow spaces. To keep the password in a Secret, use passwordSecret in v1beta2.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: bfdProfile
        displayName: BFD Profile
        description: Name of the BFDProfile to use for fast failure detection. The router must also have BFD enabled. If omitted, the session does not use BFD.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: ebgpMultiHop
        displayName: EBGP Multi Hop
        description: Set to true if the router is an eBGP peer that is more than one hop away. BFD then also uses a multihop session. Not allowed if peerASN equals myASN. Defaults to false.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions. If the speakers report their sessions, SessionsEstablished is True while all are established, and its message is the count, such as 2/3.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: communities.metallb.io
      version: v1beta1
      kind: Community
      displayName: Community
      description: Community defines names for BGP community values. A BGPAdvertisement can use these names in spec.communities.
      specDescriptors:
      - path: communities
        displayName: Communities
        description: List of names, each with the community value that it represents.
      - path: communities[0].name
        displayName: Name
        description: Name to use in a BGPAdvertisement, such as "no-advertise". Must be unique across all Community resources.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: communities[0].value
        displayName: Value
        description: A standard community, such as 65535:65282, or a large community, such as large:64512:1:2.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: configurationstates.metallb.io
      version: v1beta1
      kind: ConfigurationState
      displayName: Configuration State
      description: ConfigurationState reports whether the controller or a speaker considers the configuration valid. There is one ConfigurationState for the controller and one for each speaker. Do not edit this resource.
      statusDescriptors:
      - path: result
        displayName: Result
        description: 'Validation result: "Valid" if the component applied the whole configuration, "Invalid" if it rejected at least one resource that affects it, or "Unknown" if it has not validated the configuration yet. The rest of the configuration stays in effect when a resource is rejected.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Valid
        - urn:alm:descriptor:com.tectonic.ui:select:Invalid
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: errorSummary
        displayName: Error Summary
        description: Configuration errors, one per line. Omitted if the configuration is valid.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems
        displayName: Problems
        description: Errors and warnings of the conditions in machine-readable form, errors first. Lists up to 32 for each reason and 128 in total. Upstream MetalLB does not report this field.
      - path: problems[0].severity
        displayName: Severity
        description: Either "Error" or "Warning". Treat other values as warnings.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems[0].reason
        displayName: Reason
        description: Machine-readable reason, in CamelCase. Later versions can add reasons.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems[0].source
        displayName: Source
        description: Resource that has the problem.
      - path: problems[0].source.kind
        displayName: Kind
        description: Kind of the resource.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems[0].source.name
        displayName: Name
        description: Name of the resource.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems[0].source.entry
        displayName: Entry
        description: Part of the resource, such as a pool in a ConfigMap.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems[0].field
        displayName: Field
        description: Field that has the error, such as "spec.addresses[0]".
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: problems[0].message
        displayName: Message
        description: Human-readable description, shortened to 1,024 characters.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions
        displayName: Conditions
        description: Conditions that list the errors and warnings that the component found in the configuration.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions
        displayName: Extensions
        description: Status information that upstream MetalLB does not report.
      - path: extensions.quarantined
        displayName: Quarantined
        description: Addresses that are temporarily excluded from assignment because another host on the network uses them. Reported by the controller only.
      - path: extensions.quarantined[0].address
        displayName: Address
        description: Quarantined IP address.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.quarantined[0].macAddress
        displayName: MAC Address
        description: MAC address of the host that uses the IP address.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.quarantined[0].expirationTime
        displayName: Expiration Time
        description: Time when the quarantine ends and the address can be assigned again.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.contestedServices
        displayName: Contested Services
        description: Up to ten Services whose load balancer status another controller keeps overwriting. Reported by the controller only.
      - path: extensions.contestedServices[0].service
        displayName: Service
        description: Namespace and name of the Service, such as "default/web".
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.contestedServices[0].manager
        displayName: Manager
        description: Field manager of the other controller. Omitted if it is unknown.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.nodeAddresses
        displayName: Node Addresses
        description: IP addresses that are configured on the network interfaces of this speaker's node, including virtual IPs of keepalived or kube-vip. The controller assigns these addresses only to Services that request them. Reported by speakers only.
      - path: extensions.nodeSubnets
        displayName: Node Subnets
        description: IPv4 subnets of the network interfaces on which this speaker can announce, such as 192.0.2.0/24. For layer 2 pools, the controller assigns the network and broadcast addresses of these subnets only to Services that request them. Reported by speakers only.
      - path: extensions.deadNodes
        displayName: Dead Nodes
        description: Names of the nodes that this speaker has detected as failed. Reported by speakers only.
      - path: extensions.failover
        displayName: Failover
        description: Facts that determine how long clients are affected when a node crashes. "metallb status" and "metallb explain" compute their forecast from them. Reported by speakers only.
      - path: extensions.failover.dataPlane
        displayName: Data Plane
        description: 'Software that handles Service traffic on this speaker''s node: "KubeProxyIPTables", "KubeProxyNftables", "KubeProxyIPVS", "OVNSharedGateway", "OVNLocalGateway", "Cilium" or "Unknown".'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.failover.bypass
        displayName: Bypass
        description: 'Whether this speaker can keep new connections away from the Pods of a failed node: "Active", "Disabled", or the reason why the bypass is inactive, such as "NoKubeProxy".'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.failover.detectionTime
        displayName: Detection Time
        description: Longest time that this speaker needs to detect the crash of another node, such as "4s".
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.failover.routers
        displayName: Routers
        description: BGP peers with which this speaker has established a session.
      - path: extensions.failover.routers[0].peer
        displayName: Peer
        description: Name of the BGPPeer.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.failover.routers[0].detectionTime
        displayName: Detection Time
        description: Longest time that the peer needs to detect the crash of this speaker's node. Omitted if the session has neither BFD nor a hold timer.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.failover.routers[0].bfd
        displayName: BFD
        description: State of BFD, "Up" or "Down". Omitted if the BGPPeer has no bfdProfile.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: ipaddresspools.metallb.io
      version: v1beta1
      kind: IPAddressPool
      displayName: IP Address Pool
      description: IPAddressPool defines the IP addresses that MetalLB can assign to LoadBalancer Services. The addresses become reachable only if an L2Advertisement or a BGPAdvertisement selects the pool.
      specDescriptors:
      - path: addresses
        displayName: Addresses
        description: IPv4 and IPv6 addresses of the pool. Each entry is a CIDR block, such as 192.0.2.0/24, or an inclusive range, such as 192.0.2.10-192.0.2.50. Entries must not overlap with each other or with another pool.
      - path: autoAssign
        displayName: Auto Assign
        description: Whether MetalLB assigns addresses from this pool automatically. If false, a Service gets an address from this pool only if it requests the pool or one of its addresses. Defaults to true.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: avoidBuggyIPs
        displayName: Avoid Buggy IPs
        description: Whether to skip IPv4 addresses that end in .0 or .255, which some network devices drop. Defaults to false.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: serviceAllocation
        displayName: Service Allocation
        description: Restricts the pool to certain namespaces or Services and sets its priority among matching pools. A Service must satisfy both the namespace and the Service restrictions. Among the pools that match a Service, those that set this field are tried first. If omitted, any Service can use the pool.
      - path: serviceAllocation.priority
        displayName: Priority
        description: Priority of the pool if several pools with serviceAllocation match a Service. Lower numbers are tried first, and 1 is the highest priority. Pools with priority 0, the default, are tried last. Pools with equal priority are tried in name order.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: serviceAllocation.namespaces
        displayName: Namespaces
        description: Names of the namespaces whose Services can use the pool. If both this field and namespaceSelectors are empty, all namespaces can use it.
      - path: serviceAllocation.namespaceSelectors
        displayName: Namespace Selectors
        description: Label selectors for the namespaces whose Services can use the pool, in addition to those listed in the "namespaces" field. A namespace must match at least one selector.
      - path: serviceAllocation.namespaceSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: serviceAllocation.namespaceSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: serviceAllocation.namespaceSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceAllocation.namespaceSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceAllocation.namespaceSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: serviceAllocation.serviceSelectors
        displayName: Service Selectors
        description: Label selectors for the Services that can use the pool. A Service must match at least one selector. If empty, the labels of the Service are not checked.
      - path: serviceAllocation.serviceSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: serviceAllocation.serviceSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: serviceAllocation.serviceSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceAllocation.serviceSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceAllocation.serviceSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
      - path: extensions.retainFor
        displayName: Retain For
        description: How long the addresses of a deleted Service are kept for a new Service with the same namespace and name, as a duration such as 30m or 24h. An explicit request from the same namespace ends the retention early, and so does a Service of that namespace that finds no other free address. If omitted, any Service can request a released address, but automatic assignment uses it last for 24 hours.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.externalIPs
        displayName: External IPs
        description: Whether addresses of this pool in spec.externalIPs of a LoadBalancer Service count as a request. With "Request", a Service that has no address yet and requests nothing else gets these addresses. Envoy Gateway passes the addresses of a Gateway this way. With "Ignore" (the default), the addresses have no effect on the assignment.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Ignore
        - urn:alm:descriptor:com.tectonic.ui:select:Request
      - path: extensions.announceForClasses
        displayName: Announce For Classes
        description: Load balancer classes of other controllers. If such a controller writes an address of this pool into the status of a Service, the speakers announce the address, unless serviceAllocation excludes the Service or another Service has the address. MetalLB never changes the status of these Services.
      - path: extensions.replaces
        displayName: Replaces
        description: Names of IPAddressPools or AddressPools whose addresses this pool takes over. Use it to split, merge or rename pools without changing the address of a Service. This pool may overlap the named pools, and gets the shared addresses. Services that request a named pool keep their addresses in this pool. Advertisements that list a named pool also apply to this pool, unless the named pool exists and does not overlap this pool.
      - path: extensions.localSharing
        displayName: Local Sharing
        description: 'Experimental. Whether Services with externalTrafficPolicy Local and the same metallb.io/allow-shared-ip annotation can share an address although they select different Pods: "Enabled" or "Disabled" (the default). The address is announced from the nodes that have ready Pods for the most Services, and a Service without a Pod on these nodes is unreachable. Cannot be enabled while upstream MetalLB speakers are present.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
      statusDescriptors:
      - path: assignedIPv4
        displayName: Assigned I Pv4
        description: Number of IPv4 addresses that are assigned to Services. A shared address counts once.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: assignedIPv6
        displayName: Assigned I Pv6
        description: Number of IPv6 addresses that are assigned to Services. A shared address counts once.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: availableIPv4
        displayName: Available I Pv4
        description: Number of IPv4 addresses that are not assigned.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: availableIPv6
        displayName: Available I Pv6
        description: Number of IPv6 addresses that are not assigned. For very large pools, the value is capped at the largest signed 64-bit integer.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: l2advertisements.metallb.io
      version: v1beta1
      kind: L2Advertisement
      displayName: L2 Advertisement
      description: L2Advertisement announces the assigned addresses of IPAddressPools on the local network, using ARP for IPv4 and NDP for IPv6. One node at a time receives the traffic for each address.
      specDescriptors:
      - path: ipAddressPools
        displayName: IP Address Pools
        description: Names of the IPAddressPools to advertise. If both this field and ipAddressPoolSelectors are empty, all pools are advertised.
      - path: ipAddressPoolSelectors
        displayName: IP Address Pool Selectors
        description: Label selectors for the IPAddressPools to advertise, in addition to the pools in ipAddressPools. A pool must match at least one selector. If both fields are empty, all pools are advertised.
      - path: ipAddressPoolSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: ipAddressPoolSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: ipAddressPoolSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: ipAddressPoolSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: ipAddressPoolSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: nodeSelectors
        displayName: Node Selectors
        description: Label selectors for the nodes that can announce the addresses. A node must match at least one selector. If empty, all nodes that run a speaker are eligible.
      - path: nodeSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: nodeSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: nodeSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: interfaces
        displayName: Interfaces
        description: Names of the network interfaces to announce on, such as eth1. If empty, all interfaces are used, except those that the speaker excludes, such as container interfaces.
      - path: serviceSelectors
        displayName: Service Selectors
        description: Label selectors for the Services to announce. A Service must match at least one selector. If empty, all Services with an address from the selected pools are announced.
      - path: serviceSelectors[0].matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: serviceSelectors[0].matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: serviceSelectors[0].matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceSelectors[0].matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceSelectors[0].matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: preferredNodeSelectors
        displayName: Preferred Node Selectors
        description: Preferences for the node that announces an address. A node's score is the sum of the weights of the entries that match it. Eligible nodes with the highest score are chosen first. Other eligible nodes remain available for failover.
      - path: preferredNodeSelectors[0].weight
        displayName: Weight
        description: Weight to add to the score of each matching node, from 1 to 100.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: preferredNodeSelectors[0].preference
        displayName: Preference
        description: Label selector for the nodes that receive the weight. An empty selector matches all nodes.
      - path: preferredNodeSelectors[0].preference.matchLabels
        displayName: Match Labels
        description: Labels that an object must have, as key-value pairs. All pairs and all matchExpressions must match.
      - path: preferredNodeSelectors[0].preference.matchExpressions
        displayName: Match Expressions
        description: Requirements on the labels of an object. All requirements must be met.
      - path: preferredNodeSelectors[0].preference.matchExpressions[0].key
        displayName: Key
        description: Label key that the requirement applies to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: preferredNodeSelectors[0].preference.matchExpressions[0].operator
        displayName: Operator
        description: 'How the label is compared with the "values" field: In, NotIn, Exists, or DoesNotExist.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: preferredNodeSelectors[0].preference.matchExpressions[0].values
        displayName: Values
        description: Label values to compare with. Required for In and NotIn, and must be empty for Exists and DoesNotExist.
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
      - path: extensions.duplicateAddressDetection
        displayName: Duplicate Address Detection
        description: 'Whether to check for other hosts that use a newly assigned address before the address is announced: "Enabled" (the default) or "Disabled". The check takes about 0.3 seconds and does not delay failover.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
      - path: extensions.placement
        displayName: Placement
        description: How addresses are distributed among nodes. With "Hash" (the default), a hash determines the node, as in upstream MetalLB, so a node that recovers takes its addresses back. With "Balanced", a new address goes to the node that has the fewest addresses, and stays there until the node fails or is drained, or until you run "metallb rebalance". "Balanced" is experimental, and takes effect only when all speakers support it.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Hash
        - urn:alm:descriptor:com.tectonic.ui:select:Balanced
      - path: extensions.onRestart
        displayName: On Restart
        description: What happens to a node's addresses while its speaker restarts. With "Keep" (the default), the addresses stay on the node and another node responds to ARP and NDP requests on its behalf, so connections stay open. With "Move", the addresses fail over to another node. Use "Move" if your switches use dynamic ARP inspection.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Keep
        - urn:alm:descriptor:com.tectonic.ui:select:Move
      - path: extensions.addressResolution
        displayName: Address Resolution
        description: 'Whether nodes respond to ARP and NDP requests for the addresses: "Enabled" (the default) or "Disabled". Use "Disabled" together with floatingIPHook in cloud networks that do not learn addresses from ARP.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
      - path: extensions.returnPath
        displayName: Return Path
        description: Experimental. Path of the replies to requests that arrive on the network that the addresses are announced on. If omitted, replies follow the routing table of the node. Takes effect only if spec.extensions.returnPaths.mode is Enabled in the MetalLB resource.
      - path: extensions.returnPath.gateways
        displayName: Gateways
        description: Routers that replies are sent through, each with the prefix length of its subnet, such as "10.50.0.1/24". At most one per IP family. If the nodes have no address in the subnet, list the interface in spec.interfaces.
      - path: extensions.floatingIPHook
        displayName: Floating IP Hook
        description: Experimental. HTTPS endpoint that MetalLB calls whenever an address is assigned or moves to a different node. Use this in cloud networks where only the provider's API can move an address.
      - path: extensions.floatingIPHook.url
        displayName: Url
        description: URL to call, such as https://floating-ip.example.org/move. Must use HTTPS and must not contain a user name or password.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.floatingIPHook.secretName
        displayName: Secret Name
        description: Name of a Secret of the type metallb.io/floating-ip-hook in MetalLB's namespace. Its key url must contain the URL of this hook. The optional key ca.crt contains the CA certificates to trust instead of the default ones. Every other key is sent as an HTTP header, such as Authorization.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the conditions describe, or -1 before the first report.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conflictsWith
        displayName: Conflicts With
        description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
      - path: conditions
        displayName: Conditions
        description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions
        displayName: Extensions
        description: Status information that upstream MetalLB does not report.
      - path: extensions.floatingIPs
        displayName: Floating IPs
        description: State of the most recent floatingIPHook call for each address.
      - path: extensions.floatingIPs[0].address
        displayName: Address
        description: IP address that the call moves.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.floatingIPs[0].node
        displayName: Node
        description: Name of the node that the address is being moved to.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.floatingIPs[0].previousNode
        displayName: Previous Node
        description: Name of the node that previously held this address, as last accepted by the endpoint.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.floatingIPs[0].number
        displayName: Number
        description: Sequence number that increases each time the address moves to a different node. The endpoint can use it to discard outdated requests.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.floatingIPs[0].state
        displayName: State
        description: 'State of the call: "Calling" while the controller is still trying to call the endpoint, or "Accepted" after the endpoint has accepted the move.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Calling
        - urn:alm:descriptor:com.tectonic.ui:select:Accepted
      - path: extensions.floatingIPs[0].message
        displayName: Message
        description: Reason why the most recent call failed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: metallbs.metallb.io
      version: v1beta1
      kind: MetalLB
      displayName: MetalLB
      description: The MetalLB resource instructs the operator to deploy the controller and the speakers. It must be named "metallb" and be in the operator's namespace. Deleting it removes these components, but keeps the pools, peers, and advertisements.
      resources:
      - kind: ConfigMap
        name: ""
        version: v1
      - kind: DaemonSet
        name: ""
        version: v1
      - kind: Deployment
        name: ""
        version: v1
      - kind: NetworkPolicy
        name: ""
        version: v1
      - kind: Service
        name: ""
        version: v1
      specDescriptors:
      - path: bgpBackend
        displayName: BGP Backend
        description: 'BGP implementation to use: "native" (built into the speaker), "frr" (FRR in the speaker Pod), "frr-k8s" (deployed by the operator), or "frr-k8s-external" (deployed separately). If omitted, existing speakers keep their backend. New installations use "native", or "frr-k8s-external" if the operator runs with DEPLOY_FRRK8S_FROM_CNO set to true.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:native
        - urn:alm:descriptor:com.tectonic.ui:select:frr
        - urn:alm:descriptor:com.tectonic.ui:select:frr-k8s
        - urn:alm:descriptor:com.tectonic.ui:select:frr-k8s-external
      - path: logLevel
        displayName: Log Level
        description: 'Log level of the controller and the speakers: "all", "debug", "info", "warn", "error", or "none". Defaults to "info".'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:all
        - urn:alm:descriptor:com.tectonic.ui:select:debug
        - urn:alm:descriptor:com.tectonic.ui:select:info
        - urn:alm:descriptor:com.tectonic.ui:select:warn
        - urn:alm:descriptor:com.tectonic.ui:select:error
        - urn:alm:descriptor:com.tectonic.ui:select:none
      - path: loadBalancerClass
        displayName: Load Balancer Class
        description: Load balancer class that MetalLB handles, such as example.com/metallb. If set, MetalLB handles only Services with this value in spec.loadBalancerClass. If omitted, it handles only Services that have no class.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: nodeSelector
        displayName: Node Selector
        description: Labels that a node must have to run a speaker. Only nodes that run a speaker can announce addresses. If omitted, speakers run on all Linux nodes whose taints they tolerate.
      - path: speakerTolerations
        displayName: Speaker Tolerations
        description: Additional tolerations for the speaker Pods. Speakers always tolerate the NoSchedule taints of control plane nodes.
      - path: controllerNodeSelector
        displayName: Controller Node Selector
        description: Labels that a node must have to run the controller. If omitted, the controller can run on any Linux node.
      - path: controllerTolerations
        displayName: Controller Tolerations
        description: Tolerations for the controller Pods.
      - path: speakerConfig
        displayName: Speaker Config
        description: Scheduling, resource, and annotation settings for the speaker Pods.
      - path: speakerConfig.resources
        displayName: Resources
        description: CPU and memory requests and limits for the speaker container, in the same format as in a Pod. If omitted, the container has no limits. In that case, it requests 100m of CPU and 64Mi of memory if the Pod has a system-critical priority class.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:resourceRequirements
      - path: controllerConfig
        displayName: Controller Config
        description: Scheduling, resource, and annotation settings for the controller Pods.
      - path: controllerConfig.resources
        displayName: Resources
        description: CPU and memory requests and limits for the controller container, in the same format as in a Pod. If omitted, the container has no limits. In that case, it requests 100m of CPU and 64Mi of memory if the Pod has a system-critical priority class.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:resourceRequirements
      - path: extensions
        displayName: Extensions
        description: Settings that upstream MetalLB does not have. Upstream MetalLB ignores them.
      - path: extensions.failover
        displayName: Failover
        description: When traffic moves away from a node, and what happens to its Pods and connections. Changing any of these settings except failedNodePods restarts the speakers.
      - path: extensions.failover.detection
        displayName: Detection
        description: How quickly speakers detect a failed node. With "Standard" (the default), layer 2 addresses stay on a node through 3 seconds of silence and move within 4 seconds of a crash, or after about 6 seconds while upstream MetalLB speakers are running. With "Fast", detection takes less than 1 second, but half a second of packet loss can move addresses, and gossip traffic is about four times as high. With "GossipOnly", detection takes about 6 seconds and addresses move whenever a speaker restarts, as in upstream MetalLB.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Standard
        - urn:alm:descriptor:com.tectonic.ui:select:Fast
        - urn:alm:descriptor:com.tectonic.ui:select:GossipOnly
      - path: image
        displayName: Image
        description: Deprecated and ignored. The operator's environment variables determine the images.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:hidden
      - path: controllerConfig.priorityClassName
        displayName: Priority Class Name
        description: Name of the PriorityClass for the controller Pods. Defaults to system-cluster-critical if the namespace allows that class. To use no PriorityClass, set this field to an empty string.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: controllerConfig.runtimeClassName
        displayName: Runtime Class Name
        description: Name of the RuntimeClass for the controller Pods. If omitted, the default container runtime is used.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: controllerConfig.affinity
        displayName: Affinity
        description: Affinity rules for the controller Pods, in the same format as spec.affinity of a Pod.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: controllerConfig.annotations
        displayName: Annotations
        description: Annotations to add to the controller Pods.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: speakerConfig.priorityClassName
        displayName: Priority Class Name
        description: Name of the PriorityClass for the speaker Pods. Defaults to system-node-critical if the namespace allows that class. To use no PriorityClass, set this field to an empty string.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: speakerConfig.runtimeClassName
        displayName: Runtime Class Name
        description: Name of the RuntimeClass for the speaker Pods. If omitted, the default container runtime is used.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: speakerConfig.affinity
        displayName: Affinity
        description: Affinity rules for the speaker Pods, in the same format as spec.affinity of a Pod.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: speakerConfig.annotations
        displayName: Annotations
        description: Annotations to add to the speaker Pods.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: speakerGratuitousARPInterval
        displayName: Speaker Gratuitous ARP Interval
        description: Interval at which speakers repeat gratuitous ARP and unsolicited NDP messages for each address, as a duration such as 60s. If omitted or 0, the messages are not repeated periodically.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: frrk8sConfig
        displayName: FRR-K8s Config
        description: Settings for the frr-k8s and frr-k8s-external backends.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: frrk8sConfig.alwaysBlock
        displayName: Always Block
        description: CIDR blocks to protect, such as the Pod and Service networks. The frr-k8s daemons never accept routes to these blocks from a peer. Applies only if bgpBackend is "frr-k8s".
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: frrk8sConfig.namespace
        displayName: Namespace
        description: Namespace that frr-k8s runs in if bgpBackend is "frr-k8s-external". Required for that backend, unless the operator has the FRRK8S_EXTERNAL_NAMESPACE environment variable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: frrk8sConfig.secretPassthrough
        displayName: Secret Passthrough
        description: Whether to pass the passwordSecret reference of a BGPPeer to frr-k8s instead of the password itself. The Secret must then exist in the namespace of frr-k8s. Applies only if bgpBackend is "frr-k8s-external". Defaults to false.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.failover.serviceProbes
        displayName: Service Probes
        description: 'Whether speakers send a few TCP SYNs to Services through a node that has just returned, whose speaker is down or unreachable, or that is NetworkUnavailable: "Enabled" (the default) or "Disabled". The results only delay moves of addresses, and healthy nodes are never probed. With "Disabled", a node keeps its layer 2 addresses for up to 30 seconds while its speaker restarts, and addresses move without delay in the other cases.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.failover.failedNodePods
        displayName: Failed Node Pods
        description: What happens to the Pods of a failed node. With "Keep", they remain Service endpoints for the 40 to 50 seconds that Kubernetes takes to detect the failure. With "MarkNotReady", the controller sets their Ready condition to False about 1 second after a majority of the speakers have detected the failure. It marks only the Pods of ReplicaSets and DaemonSets, unless they have the annotation metallb.io/keep-ready. If omitted, Pods are marked only with OVN-Kubernetes or Cilium's kube-proxy replacement, and only if they are behind one of MetalLB's Services with the external traffic policy Cluster and have no persistent volume or host path. Marking requires Kubernetes 1.30 or later and at least three nodes, and cannot be combined with GossipOnly detection.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Keep
        - urn:alm:descriptor:com.tectonic.ui:select:MarkNotReady
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.failover.connections
        displayName: Connections
        description: 'How speakers protect connections during a failover: "Handover" (the default) or "Reset". With "Handover", open TCP connections survive when an address moves or a router rehashes its ECMP flows, and new connections avoid the Pods of a failed node before Kubernetes detects the failure. Speakers use nftables rules for this, and have the NET_ADMIN capability unless admission rejects it. Where these features cannot work, they stay inactive. "Reset" turns both features off, so the speakers do not need NET_ADMIN. With "Reset", Pods are marked as not ready only if failedNodePods requests it.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Handover
        - urn:alm:descriptor:com.tectonic.ui:select:Reset
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.failover.drainOn
        displayName: Drain On
        description: Node states that move layer 2 addresses and BGP routes away from a node, provided that another eligible node exists. "Cordoned" means that the node is unschedulable. "OutOfService" means that the node has the node.kubernetes.io/out-of-service taint. "MaintenancePlanned", "DrainInProgress", "Drained", "MaintenanceInProgress" and "GracefulNodeShutdownInProgress" are Node conditions and require Kubernetes 1.37 or later. If omitted, none of these states has an effect.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.sidecarResources
        displayName: Sidecar Resources
        description: CPU and memory requests and limits for each additional container of the frr and frr-k8s backends, in the same format as in a Pod. Applies to FRR, its sidecars, the init containers, and the status cleaner. Set this field if a ResourceQuota requires limits. If omitted, these containers have no limits.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:resourceRequirements
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.bfdScheduling
        displayName: BFD Scheduling
        description: 'CPU scheduling policy of the speaker''s BFD thread: "Normal" (the default) or "Realtime". With "Realtime", BFD takes priority over ordinary processes, which prevents false failure detections on busy nodes with short BFD intervals. "Realtime" also adds the SYS_NICE capability to the speakers. Supported by the native backend only.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Normal
        - urn:alm:descriptor:com.tectonic.ui:select:Realtime
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.icmpReplies
        displayName: ICMP Replies
        description: 'Experimental. Whether announced addresses reply like host addresses: "Disabled" (the default) or "Enabled". If enabled, an address responds to ping while one of its Services is working, and rejects connections to ports that no Service uses. Each speaker then maintains the nftables table "inet metallb" and has the NET_ADMIN capability. Not supported with kube-proxy in IPVS mode.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.returnPaths
        displayName: Return Paths
        description: Experimental. Policy routing that sends replies through the router that delivered the request. Change the marks, tables and priorities only if other software on the nodes uses the same values.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.returnPaths.mode
        displayName: Mode
        description: 'Whether speakers apply spec.extensions.returnPath of L2Advertisements and BGPPeers: "Disabled" (the default) or "Enabled". If enabled, each speaker maintains nftables rules, routes and routing rules, and has the NET_ADMIN capability. Requires kube-proxy in nftables or iptables mode, or OVN-Kubernetes.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.returnPaths.firstMarkBit
        displayName: First Mark Bit
        description: Lowest of the five consecutive bits that are used in the packet mark and the conntrack mark, from 0 to 27. Defaults to 2, which is the mask 0x7c, or to 24 with OVN-Kubernetes.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.returnPaths.firstTable
        displayName: First Table
        description: First of 15 consecutive routing tables, one for each gateway of an IP family. From 256 to 2147483647. Defaults to 20100.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.returnPaths.firstRulePriority
        displayName: First Rule Priority
        description: First of the two consecutive priorities of the routing rules, from 1 to 32764. The rules must come after the rule for the local table. Defaults to 300.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.speakers
        displayName: Speakers
        description: 'Whether the operator deploys speakers: "Enabled" (the default) or "Disabled". Without speakers, MetalLB only assigns addresses, and other software such as Calico must announce them.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Enabled
        - urn:alm:descriptor:com.tectonic.ui:select:Disabled
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.speakerLabels
        displayName: Speaker Labels
        description: Additional labels for the speaker Pods. The labels "app" and "component" cannot be changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.controllerLabels
        displayName: Controller Labels
        description: Additional labels for the controller Pods. The labels "app" and "component" cannot be changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.exclusionLabelPolicy
        displayName: Exclusion Label Policy
        description: 'How speakers treat the node label node.kubernetes.io/exclude-from-external-load-balancers, which kubeadm and Talos add to control plane nodes. With "Honor" (the default), labeled nodes do not announce addresses. With "Ignore", the label has no effect. The default has one exception: if this field is omitted and all nodes are labeled control plane nodes when the speakers are first deployed, control plane nodes announce, even after workers have joined. If the operator runs with IGNORE_EXCLUDE_LB=true, the default is "Ignore" instead.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:Honor
        - urn:alm:descriptor:com.tectonic.ui:select:Ignore
        - urn:alm:descriptor:com.tectonic.ui:advanced
      - path: extensions.excludedInterfaces
        displayName: Excluded Interfaces
        description: Regular expressions for network interfaces on which speakers never announce in layer 2 mode, such as "^wg" or "^eth1$". An expression can match any part of the name. The list is added to the default list, which covers the loopback interface and the interfaces of containers and virtual machines. Changing the list restarts the speakers.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:advanced
      statusDescriptors:
      - path: observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the status describes, or -1 if the operator has not processed the resource yet. Helm and Flux wait until it equals the current generation.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions
        displayName: Extensions
        description: The release that is fully rolled out. After an upgrade or a rollback, it appears only when the controller and the speakers on all ready nodes have been replaced and are ready.
      - path: extensions.version
        displayName: Version
        description: Version of the operator that has completed the rollout, as MAJOR.MINOR.PATCH.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.image
        displayName: Image
        description: Image of the speakers, or of the controller if the speakers are disabled.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.operatorRevision
        displayName: Operator Revision
        description: The label pod-template-hash of the last operator Pod that has completed a rollout. It changes with the image and with the environment variables of the operator.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions
        displayName: Conditions
        description: 'Conditions of the installation: Available (all components are ready), Progressing (a rollout is in progress), Degraded (a problem needs attention), Upgradeable (the components are ready and not degraded), Reconciling (the operator is still working toward the spec), Stalled (the rollout cannot finish without your intervention), and PlatformSupported (the cluster meets MetalLB''s requirements).'
        x-descriptors:
        - urn:alm:descriptor:io.kubernetes.conditions
      - path: conditions[0].type
        displayName: Type
        description: Name of the condition.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].status
        displayName: Status
        description: 'Whether the condition applies: True, False, or Unknown.'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:select:True
        - urn:alm:descriptor:com.tectonic.ui:select:False
        - urn:alm:descriptor:com.tectonic.ui:select:Unknown
      - path: conditions[0].observedGeneration
        displayName: Observed Generation
        description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: conditions[0].lastTransitionTime
        displayName: Last Transition Time
        description: Time when the status of the condition last changed.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].reason
        displayName: Reason
        description: Machine-readable reason for the current status, in CamelCase.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: conditions[0].message
        displayName: Message
        description: Human-readable details about the current status. Can be empty.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
    - name: servicebgpstatuses.metallb.io
      version: v1beta1
      kind: ServiceBGPStatus
      displayName: Service BGP Status
      description: ServiceBGPStatus lists the BGP peers to which one node advertises a Service. Speakers create it in MetalLB's namespace. Do not edit this resource.
      statusDescriptors:
      - path: node
        displayName: Node
        description: Name of the node that advertises the Service. This field is immutable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceName
        displayName: Service Name
        description: Name of the Service. This field is immutable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceNamespace
        displayName: Service Namespace
        description: Namespace of the Service. This field is immutable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: peers
        displayName: Peers
        description: Names of the BGPPeers that the node advertises the Service to, in alphabetical order.
    - name: servicel2statuses.metallb.io
      version: v1beta1
      kind: ServiceL2Status
      displayName: Service L2 Status
      description: ServiceL2Status reports the node that announces a Service in layer 2 mode. Speakers create it in MetalLB's namespace. Do not edit this resource.
      statusDescriptors:
      - path: node
        displayName: Node
        description: Name of the node that announces the Service. This field is immutable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceName
        displayName: Service Name
        description: Name of the Service. This field is immutable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: serviceNamespace
        displayName: Service Namespace
        description: Namespace of the Service. This field is immutable.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: interfaces
        displayName: Interfaces
        description: Network interfaces that the Service is announced on. Omitted if the announcement is not limited to specific interfaces.
      - path: interfaces[0].name
        displayName: Name
        description: Name of the network interface.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions
        displayName: Extensions
        description: Status information that upstream MetalLB does not report.
      - path: extensions.conflicts
        displayName: Conflicts
        description: Addresses of the Service that another host on the network also uses.
      - path: extensions.conflicts[0].address
        displayName: Address
        description: IP address that is in conflict.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.conflicts[0].macAddress
        displayName: MAC Address
        description: MAC address of the conflicting host.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.conflicts[0].interface
        displayName: Interface
        description: Network interface on which the conflicting host was detected.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.conflicts[0].announced
        displayName: Announced
        description: True if the node continues to announce the address despite the conflict. False if the conflict was detected before the address was first announced.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
      - path: extensions.previous
        displayName: Previous
        description: Most recent move of the Service to this node. Omitted if no other node announced the Service before.
      - path: extensions.previous.node
        displayName: Node
        description: Name of the node that previously announced the Service.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.previous.moveTime
        displayName: Move Time
        description: Time when this node took over.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.previous.cause
        displayName: Cause
        description: 'Reason for the move: Death (the previous node failed), Shutdown (its speaker shut down), Drain (it was drained), Configuration (the configuration, labels, interfaces, or endpoints changed, or a user rebalanced the addresses), or Start (this node''s speaker started and took the address back).'
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.previous.maxDowntime
        displayName: Max Downtime
        description: Upper bound on how long the Service went unannounced, as a duration such as 740ms. It is measured from the last contact with the previous node.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.addresses
        displayName: Addresses
        description: Addresses of the Service that this node owns. Reported only if placement is "Balanced", and only for Services that have several addresses per IP family. If omitted, the node owns all addresses of the Service.
      - path: extensions.addresses[0].address
        displayName: Address
        description: IP address that this node owns.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:text
      - path: extensions.addresses[0].term
        displayName: Term
        description: Counter that increases each time the address gets a new owner. If two nodes claim the same address, the node with the higher term owns it.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:number
      - path: extensions.announced
        displayName: Announced
        description: False if the node still owns the addresses but is not currently announcing any of them.
        x-descriptors:
        - urn:alm:descriptor:com.tectonic.ui:booleanSwitch
  install:
    strategy: deployment
    spec:
      clusterPermissions:
      - serviceAccountName: controller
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
      - serviceAccountName: frr-k8s-daemon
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
      - serviceAccountName: manager-account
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
      - serviceAccountName: metrics-reader
        rules:
        - nonResourceURLs:
          - /metrics
          verbs:
          - get
      - serviceAccountName: speaker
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
      - serviceAccountName: webhook-server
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
      deployments:
      - name: metallb-operator-webhook-server
        label:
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
                - --disable-cert-rotation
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
      - name: metallb-operator-controller
        label:
          app: metallb
          component: operator
          control-plane: controller-manager
          metallb.io/version: 1.1.0
        spec:
          replicas: 1
          selector:
            matchLabels:
              app: metallb
              component: operator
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
                - --disable-cert-rotation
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
  webhookdefinitions:
  - generateName: metallbvalidationwebhook.metallb.io
    deploymentName: metallb-operator-controller
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-metallb
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: addresspoolvalidationwebhook.metallb.io
    deploymentName: metallb-operator-controller
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-addresspool
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: addresspoolcreationwebhook.metallb.io
    deploymentName: metallb-operator-controller
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-addresspool
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: bgppeersvalidationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta2-bgppeer
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: bfdprofilevalidationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-bfdprofile
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: bgpadvertisementvalidationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-bgpadvertisement
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: communityvalidationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-community
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: ipaddresspoolvalidationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-ipaddresspool
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: l2advertisementvalidationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-l2advertisement
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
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
  - generateName: bfdprofiledeletionwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-bfdprofile
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: ipaddresspoolplanwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /plan-metallb-io-v1beta1-ipaddresspool
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: l2advertisementplanwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /plan-metallb-io-v1beta1-l2advertisement
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: bgpadvertisementplanwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /plan-metallb-io-v1beta1-bgpadvertisement
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: addresspoolplanwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /plan-metallb-io-v1beta1-addresspool
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: bgppeercreationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta2-bgppeer
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: bgpadvertisementcreationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-bgpadvertisement
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: ipaddresspoolcreationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-ipaddresspool
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: l2advertisementcreationwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-l2advertisement
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: communitydeletionwebhook.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /validate-metallb-io-v1beta1-community
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ValidatingAdmissionWebhook
    failurePolicy: Ignore
    timeoutSeconds: 3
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
  - generateName: cbgppeers.metallb.io
    deploymentName: metallb-operator-webhook-server
    containerPort: 443
    targetPort: 9443
    webhookPath: /convert
    admissionReviewVersions:
    - v1
    sideEffects: None
    type: ConversionWebhook
    conversionCRDs:
    - bgppeers.metallb.io
  relatedImages:
  - name: metallb
    image: localhost/metallb:v1.1.0
  - name: frr
    image: quay.io/frrouting/frr:10.6.2
  - name: frr-k8s
    image: quay.io/metallb/frr-k8s:v0.0.27
