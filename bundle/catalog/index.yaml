---
schema: olm.package
name: metallb-operator
defaultChannel: stable
icon:
  base64data: PHN2ZyB4bWxucz0iaHR0cDovL3d3dy53My5vcmcvMjAwMC9zdmciIHZpZXdCb3g9IjAgMCA2NCA2NCI+PGcgc3Ryb2tlPSIjMzI2Y2U1IiBzdHJva2Utd2lkdGg9IjQiIGZpbGw9IiMzMjZjZTUiPjxwYXRoIGQ9Ik0zMiAzMkwxMiAxNk0zMiAzMkw1MiAxNk0zMiAzMkwxMiA1Mk0zMiAzMkw1MiA1MiIvPjxjaXJjbGUgY3g9IjMyIiBjeT0iMzIiIHI9IjgiLz48Y2lyY2xlIGN4PSIxMiIgY3k9IjE2IiByPSI0Ii8+PGNpcmNsZSBjeD0iNTIiIGN5PSIxNiIgcj0iNCIvPjxjaXJjbGUgY3g9IjEyIiBjeT0iNTIiIHI9IjQiLz48Y2lyY2xlIGN4PSI1MiIgY3k9IjUyIiByPSI0Ii8+PC9nPjwvc3ZnPg==
  mediatype: image/svg+xml
---
schema: olm.channel
package: metallb-operator
name: stable
entries:
- name: metallb-operator.v1.1.0
  skipRange: <1.1.0 || >=4.8.0 <6.0.0
---
schema: olm.bundle
package: metallb-operator
name: metallb-operator.v1.1.0
image: localhost/metallb-bundle:v1.1.0
properties:
- type: olm.package
  value:
    packageName: metallb-operator
    version: 1.1.0
- type: olm.gvk
  value:
    group: metallb.io
    kind: AddressPool
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: AddressPool
    version: v1alpha1
- type: olm.gvk
  value:
    group: metallb.io
    kind: BFDProfile
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: BGPAdvertisement
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: BGPPeer
    version: v1beta2
- type: olm.gvk
  value:
    group: metallb.io
    kind: BGPPeer
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: Community
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: ConfigurationState
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: IPAddressPool
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: L2Advertisement
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: MetalLB
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: ServiceBGPStatus
    version: v1beta1
- type: olm.gvk
  value:
    group: metallb.io
    kind: ServiceL2Status
    version: v1beta1
- type: olm.csv.metadata
  value:
    crdDescriptions:
      owned:
      - name: addresspools.metallb.io
        version: v1beta1
        kind: AddressPool
        displayName: Address Pool
        description: AddressPool defines a range of addresses for LoadBalancer Services together with the protocol that announces them. The operator writes all AddressPools to the ConfigMap named "config". For new installations, use IPAddressPool with an L2Advertisement or a BGPAdvertisement, which offer more options.
      - name: addresspools.metallb.io
        version: v1alpha1
        kind: AddressPool
        displayName: Address Pool
        description: AddressPool defines a range of addresses for LoadBalancer Services together with the protocol that announces them. The operator writes all AddressPools to the ConfigMap named "config". For new installations, use IPAddressPool with an L2Advertisement or a BGPAdvertisement, which offer more options.
      - name: bfdprofiles.metallb.io
        version: v1beta1
        kind: BFDProfile
        displayName: BFD Profile
        description: BFDProfile defines the timers and options for Bidirectional Forwarding Detection (BFD, RFC 5880), which detects a failed BGP peer much faster than the BGP hold timer. To use a profile, set spec.bfdProfile of a BGPPeer to its name.
      - name: bgpadvertisements.metallb.io
        version: v1beta1
        kind: BGPAdvertisement
        displayName: BGP Advertisement
        description: BGPAdvertisement advertises the assigned addresses of IPAddressPools to BGP peers and sets the attributes of the routes.
      - name: bgppeers.metallb.io
        version: v1beta2
        kind: BGPPeer
        displayName: BGP Peer
        description: BGPPeer defines a router that the speakers establish BGP sessions with. Each selected node has its own session. A BGPAdvertisement determines which routes the router receives.
      - name: bgppeers.metallb.io
        version: v1beta1
        kind: BGPPeer
        displayName: BGP Peer
        description: BGPPeer defines a router that the speakers establish BGP sessions with. Each selected node has its own session. A BGPAdvertisement determines which routes the router receives.
      - name: communities.metallb.io
        version: v1beta1
        kind: Community
        displayName: Community
        description: Community defines names for BGP community values. A BGPAdvertisement can use these names in spec.communities.
      - name: configurationstates.metallb.io
        version: v1beta1
        kind: ConfigurationState
        displayName: Configuration State
        description: ConfigurationState reports whether the controller or a speaker considers the configuration valid. There is one ConfigurationState for the controller and one for each speaker. Do not edit this resource.
      - name: ipaddresspools.metallb.io
        version: v1beta1
        kind: IPAddressPool
        displayName: IP Address Pool
        description: IPAddressPool defines the IP addresses that MetalLB can assign to LoadBalancer Services. The addresses become reachable only if an L2Advertisement or a BGPAdvertisement selects the pool.
      - name: l2advertisements.metallb.io
        version: v1beta1
        kind: L2Advertisement
        displayName: L2 Advertisement
        description: L2Advertisement announces the assigned addresses of IPAddressPools on the local network, using ARP for IPv4 and NDP for IPv6. One node at a time receives the traffic for each address.
      - name: metallbs.metallb.io
        version: v1beta1
        kind: MetalLB
        displayName: MetalLB
        description: The MetalLB resource instructs the operator to deploy the controller and the speakers. It must be named "metallb" and be in the operator's namespace. Deleting it removes these components, but keeps the pools, peers, and advertisements.
      - name: servicebgpstatuses.metallb.io
        version: v1beta1
        kind: ServiceBGPStatus
        displayName: Service BGP Status
        description: ServiceBGPStatus lists the BGP peers to which one node advertises a Service. Speakers create it in MetalLB's namespace. Do not edit this resource.
      - name: servicel2statuses.metallb.io
        version: v1beta1
        kind: ServiceL2Status
        displayName: Service L2 Status
        description: ServiceL2Status reports the node that announces a Service in layer 2 mode. Speakers create it in MetalLB's namespace. Do not edit this resource.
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
    labels:
      operatorframework.io/arch.amd64: supported
      operatorframework.io/arch.arm64: supported
      operatorframework.io/os.linux: supported
    description: |-
      MetalLB implements Services of type LoadBalancer on bare-metal clusters. It assigns each Service an IP address from the pools that you configure, and announces the address with ARP and NDP (layer 2) or with BGP.

      To deploy MetalLB, create a `MetalLB` resource named `metallb` in the operator's namespace. Then create an `IPAddressPool`, and an `L2Advertisement` or a `BGPAdvertisement` that announces it. The older `AddressPool` resource is also supported.

      The `PlatformSupported` condition of the `MetalLB` resource reports whether MetalLB can work on this cluster. MetalLB is incompatible with IP failover (keepalived), so remove IP failover before you install MetalLB.

      This operator requires Kubernetes 1.26 or later and, because it includes NetworkPolicies, Operator Lifecycle Manager (OLM) v0.32 or later. On OpenShift 4.13 to 4.19, it requires a patch release from September 2025 or later.

      This is an independent implementation of MetalLB. The upstream MetalLB project does not maintain or support it.
    displayName: MetalLB Operator
    installModes:
    - type: OwnNamespace
      supported: false
    - type: SingleNamespace
      supported: false
    - type: MultiNamespace
      supported: false
    - type: AllNamespaces
      supported: true
    keywords:
    - metallb
    - loadbalancer
    - bgp
    - arp
    - bare-metal
    links:
    - name: Source code and documentation
      url: https://example.org/metallb
    maturity: stable
    minKubeVersion: 1.26.0
    provider:
      name: MetalLB in Swift
      url: https://example.org/metallb
relatedImages:
- name: bundle
  image: localhost/metallb-bundle:v1.1.0
- name: metallb
  image: localhost/metallb:v1.1.0
- name: frr
  image: quay.io/frrouting/frr:10.6.2
- name: frr-k8s
  image: quay.io/metallb/frr-k8s:v0.0.27
