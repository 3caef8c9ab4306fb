# What the operator, the controller and a speaker of commit ee78ee91 stored, without the metadata that the API server generates.
# The Secret with the webhook's certificate is omitted, because it is replaced when it expires.
kind: Namespace
apiVersion: v1
metadata:
  name: team
  labels:
    kubernetes.io/metadata.name: team
spec:
  finalizers:
  - kubernetes
---
apiVersion: v1
kind: Secret
metadata:
  name: bgp
  namespace: metallb-system
data:
  password: c2VjcmV0
type: kubernetes.io/basic-auth
---
apiVersion: v1
kind: Secret
metadata:
  name: metallb-memberlist
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: ae782b94-8207-4307-952a-d868d1abfcfb
data:
  secretkey: Z3NrUWordGZuRkMyZEVSenQ3eHY0QQ==
type: Opaque
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: config
  namespace: metallb-system
  labels:
    metallb.io/inventory: metallb-system
    metallb.io/rendered-by: metallb-operator
  annotations:
    metallb.io/applied-hash: 1c34af22e264d60d
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: ae782b94-8207-4307-952a-d868d1abfcfb
    controller: true
    blockOwnerDeletion: true
data:
  config: "address-pools:\n- protocol: layer2\n  name: legacy\n  addresses:\n  - 198.18.32.64/30\n  auto-assign: false\n"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: metallb-retained-addresses
  namespace: metallb-system
data:
  default.deleted: 198.18.32.16 2027-01-09T12:08:06.538615Z
  default.deleted-after-shutdown: 198.18.32.50 preferred
  default.ipv6-first: 198.18.32.1,2001:db8::10 preferred
  default.kept: 198.18.32.17
  default.moved: 198.18.32.5 2027-01-09T12:08:06.595068Z preferred;198.18.32.49 2027-01-09T12:08:06.517510Z preferred
  default.old-annotation: 198.18.32.64 preferred
  default.pinned: 198.18.32.9 preferred
  default.released: 198.18.32.48 2027-01-09T12:08:06.539805Z preferred
  default.sharer: 198.18.32.2 preferred
  default.web: 198.18.32.3 preferred
  team.reserved: 198.18.32.32 preferred
  team.sharer: 198.18.32.4 preferred
---
apiVersion: metallb.io/v1beta1
kind: MetalLB
metadata:
  name: metallb
  namespace: metallb-system
spec:
  extensions:
    failover:
      connections: Handover
      detection: Fast
      drainOn:
      - Cordoned
  logLevel: info
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:07Z'
    message: ''
    observedGeneration: 1
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2027-01-09T12:08:07Z'
    message: ''
    observedGeneration: 1
    reason: Upgradeable
    status: 'True'
    type: Upgradeable
  - lastTransitionTime: '2027-01-09T12:08:07Z'
    message: ''
    observedGeneration: 1
    reason: Progressing
    status: 'False'
    type: Progressing
  - lastTransitionTime: '2027-01-09T12:08:05Z'
    message: ''
    observedGeneration: 1
    reason: Degraded
    status: 'False'
    type: Degraded
  - lastTransitionTime: '2027-01-09T12:08:07Z'
    message: ''
    observedGeneration: 1
    reason: Reconciling
    status: 'False'
    type: Reconciling
  - lastTransitionTime: '2027-01-09T12:08:05Z'
    message: ''
    observedGeneration: 1
    reason: Stalled
    status: 'False'
    type: Stalled
  - lastTransitionTime: '2027-01-09T12:08:05Z'
    message: ''
    observedGeneration: 1
    reason: Supported
    status: 'True'
    type: PlatformSupported
  extensions:
    image: metallb:1
    version: 1.0.0
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: AddressPool
metadata:
  name: legacy
  namespace: metallb-system
spec:
  addresses:
  - 198.18.32.64/30
  autoAssign: false
  protocol: layer2
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:05Z'
    message: the pool was added to ConfigMap metallb-system/config
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  extensions:
    assignedIPv4: 1
    assignedIPv6: 0
    availableIPv4: 3
    availableIPv6: 0
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: main
  namespace: metallb-system
spec:
  addresses:
  - 198.18.32.1-198.18.32.15
  - 2001:db8::10/124
  autoAssign: true
  avoidBuggyIPs: true
status:
  assignedIPv4: 5
  assignedIPv6: 1
  availableIPv4: 10
  availableIPv6: 15
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: retaining
  namespace: metallb-system
spec:
  addresses:
  - 198.18.32.16/29
  autoAssign: false
  avoidBuggyIPs: false
  extensions:
    retainFor: 876000h
status:
  assignedIPv4: 2
  assignedIPv6: 0
  availableIPv4: 6
  availableIPv6: 0
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: spare
  namespace: metallb-system
spec:
  addresses:
  - 198.18.32.48/29
  autoAssign: false
  avoidBuggyIPs: false
status:
  assignedIPv4: 1
  assignedIPv6: 0
  availableIPv4: 7
  availableIPv6: 0
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: 'no advertisement selects this pool, so its addresses are not announced: create an L2Advertisement or a BGPAdvertisement'
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: team
  namespace: metallb-system
spec:
  addresses:
  - 198.18.32.32/29
  autoAssign: true
  avoidBuggyIPs: false
  serviceAllocation:
    namespaces:
    - team
    priority: 1
status:
  assignedIPv4: 1
  assignedIPv6: 0
  availableIPv4: 7
  availableIPv6: 0
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: balanced
  namespace: metallb-system
spec:
  extensions:
    placement: Balanced
  ipAddressPools:
  - retaining
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: main
  namespace: metallb-system
spec:
  ipAddressPools:
  - main
  - team
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: Community
metadata:
  name: main
  namespace: metallb-system
spec:
  communities:
  - name: edge
    value: '64500:1'
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: slow
  namespace: metallb-system
spec:
  receiveInterval: 5000
  transmitInterval: 5000
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: router
  namespace: metallb-system
spec:
  bfdProfile: slow
  disableMP: false
  dualStackAddressFamily: false
  holdTime: 30s
  myASN: 64500
  passwordSecret:
    name: bgp
  peerASN: 64501
  peerAddress: 198.18.0.1
  peerPort: 179
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: 1/1
    reason: AllEstablished
    status: 'True'
    type: SessionsEstablished
  observedGeneration: 1
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata:
  name: main
  namespace: metallb-system
spec:
  aggregationLength: 32
  aggregationLengthV6: 128
  communities:
  - edge
  ipAddressPools:
  - main
  peers:
  - router
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:04Z'
    message: the resource is part of the configuration
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: Ready
  observedGeneration: 1
---
apiVersion: v1
kind: Service
metadata:
  name: ipv6-first
  namespace: default
  annotations:
    metallb.io/ip-allocated-from-pool: main
    metallb.io/last-addresses: default/ipv6-first=198.18.32.1,2001:db8::10
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: fd96::c:50de
  clusterIPs:
  - fd96::c:50de
  - 10.96.148.238
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv6
  - IPv4
  ipFamilyPolicy: RequireDualStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.1
      ipMode: VIP
    - ip: 2001:db8::10
      ipMode: VIP
---
apiVersion: v1
kind: Service
metadata:
  name: kept
  namespace: default
  annotations:
    metallb.io/address-pool: retaining
    metallb.io/ip-allocated-from-pool: retaining
    metallb.io/last-addresses: default/kept=198.18.32.17
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: 10.96.111.49
  clusterIPs:
  - 10.96.111.49
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.17
      ipMode: VIP
---
apiVersion: v1
kind: Service
metadata:
  name: old-annotation
  namespace: default
  annotations:
    metallb.io/ip-allocated-from-pool: legacy
    metallb.io/last-addresses: default/old-annotation=198.18.32.64
    metallb.universe.tf/address-pool: legacy
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: 10.96.99.22
  clusterIPs:
  - 10.96.99.22
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.64
      ipMode: VIP
---
apiVersion: v1
kind: Service
metadata:
  name: pinned
  namespace: default
  annotations:
    metallb.io/ip-allocated-from-pool: main
    metallb.io/last-addresses: default/pinned=198.18.32.9
    metallb.io/loadBalancerIPs: 198.18.32.9
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: 10.96.23.33
  clusterIPs:
  - 10.96.23.33
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.9
      ipMode: VIP
---
apiVersion: v1
kind: Service
metadata:
  name: sharer
  namespace: default
  annotations:
    metallb.io/address-pool: main
    metallb.io/allow-shared-ip: 'true'
    metallb.io/ip-allocated-from-pool: main
    metallb.io/last-addresses: default/sharer=198.18.32.2
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: 10.96.66.144
  clusterIPs:
  - 10.96.66.144
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.2
      ipMode: VIP
  conditions:
  - type: metallb.io/AddressShareable
    status: 'True'
    lastTransitionTime: '2027-01-09T12:08:05Z'
    reason: SharingKeySet:47a909259253b1dd
    message: the reason contains a digest of the sharing key, ports and traffic policy
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: default
  annotations:
    metallb.io/ip-allocated-from-pool: main
    metallb.io/last-addresses: default/web=198.18.32.3
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: 10.96.122.221
  clusterIPs:
  - 10.96.122.221
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.3
      ipMode: VIP
---
apiVersion: v1
kind: Service
metadata:
  name: reserved
  namespace: team
  annotations:
    metallb.io/ip-allocated-from-pool: team
    metallb.io/last-addresses: team/reserved=198.18.32.32
spec:
  ports:
  - protocol: TCP
    port: 80
    targetPort: 80
  clusterIP: 10.96.13.194
  clusterIPs:
  - 10.96.13.194
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.32
      ipMode: VIP
---
apiVersion: v1
kind: Service
metadata:
  name: sharer
  namespace: team
  annotations:
    metallb.io/address-pool: main
    metallb.io/allow-shared-ip: 'true'
    metallb.io/ip-allocated-from-pool: main
    metallb.io/last-addresses: team/sharer=198.18.32.4
spec:
  ports:
  - protocol: TCP
    port: 81
    targetPort: 81
  clusterIP: 10.96.249.195
  clusterIPs:
  - 10.96.249.195
  type: LoadBalancer
  sessionAffinity: None
  externalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  allocateLoadBalancerNodePorts: false
  internalTrafficPolicy: Cluster
status:
  loadBalancer:
    ingress:
    - ip: 198.18.32.4
      ipMode: VIP
  conditions:
  - type: metallb.io/AddressShareable
    status: 'True'
    lastTransitionTime: '2027-01-09T12:08:06Z'
    reason: SharingKeySet:47a908259253b02a
    message: the reason contains a digest of the sharing key, ports and traffic policy
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: ipv6-first-ipv4
  namespace: default
  labels:
    kubernetes.io/service-name: ipv6-first
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: kept-ipv4
  namespace: default
  labels:
    kubernetes.io/service-name: kept
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: old-annotation-ipv4
  namespace: default
  labels:
    kubernetes.io/service-name: old-annotation
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: pinned-ipv4
  namespace: default
  labels:
    kubernetes.io/service-name: pinned
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: sharer-ipv4
  namespace: default
  labels:
    kubernetes.io/service-name: sharer
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: web-ipv4
  namespace: default
  labels:
    kubernetes.io/service-name: web
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: reserved-ipv4
  namespace: team
  labels:
    kubernetes.io/service-name: reserved
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: sharer-ipv4
  namespace: team
  labels:
    kubernetes.io/service-name: sharer
addressType: IPv4
endpoints:
- addresses:
  - 10.64.0.1
  conditions:
    ready: true
  nodeName: n1
ports:
- name: ''
  protocol: TCP
  port: 80
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: sharer
    metallb.io/service-namespace: default
  name: l2-6cdgz
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: sharer
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: old-annotation
    metallb.io/service-namespace: default
  name: l2-drzx9
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: old-annotation
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: web
    metallb.io/service-namespace: default
  name: l2-fqnnt
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: web
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: kept
    metallb.io/service-namespace: default
  name: l2-g8g2n
  namespace: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Pod
    name: speaker-1
    uid: e7179ab8-3dea-4521-836d-3907edc886e7
status:
  extensions:
    addresses:
    - address: 198.18.32.17
      term: 1
  node: n1
  serviceName: kept
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: reserved
    metallb.io/service-namespace: team
  name: l2-rdwmf
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: reserved
  serviceNamespace: team
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: pinned
    metallb.io/service-namespace: default
  name: l2-shnkr
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: pinned
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: sharer
    metallb.io/service-namespace: team
  name: l2-v5lcv
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: sharer
  serviceNamespace: team
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata:
  generateName: l2-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: ipv6-first
    metallb.io/service-namespace: default
  name: l2-zt2zx
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  serviceName: ipv6-first
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata:
  generateName: bgp-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: web
    metallb.io/service-namespace: default
  name: bgp-65k96
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  peers:
  - router
  serviceName: web
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata:
  generateName: bgp-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: sharer
    metallb.io/service-namespace: team
  name: bgp-fv6sb
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  peers:
  - router
  serviceName: sharer
  serviceNamespace: team
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata:
  generateName: bgp-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: pinned
    metallb.io/service-namespace: default
  name: bgp-j7kmg
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  peers:
  - router
  serviceName: pinned
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata:
  generateName: bgp-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: sharer
    metallb.io/service-namespace: default
  name: bgp-jfgs8
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  peers:
  - router
  serviceName: sharer
  serviceNamespace: default
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata:
  generateName: bgp-
  labels:
    metallb.io/node: n1
    metallb.io/service-name: ipv6-first
    metallb.io/service-namespace: default
  name: bgp-p9w47
  namespace: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: ConfigurationState
    name: speaker-n1
    uid: 9d04f967-0b95-4902-88a9-8e2889587006
status:
  node: n1
  peers:
  - router
  serviceName: ipv6-first
  serviceNamespace: default
---
apiVersion: frrk8s.metallb.io/v1beta1
kind: BGPSessionState
metadata:
  generateName: n1-
  labels:
    frrk8s.metallb.io/node: n1
    frrk8s.metallb.io/peer: 198.18.0.1
    frrk8s.metallb.io/vrf: ''
  name: n1-bw5xl
  namespace: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Pod
    name: speaker-1
    uid: e7179ab8-3dea-4521-836d-3907edc886e7
status:
  bfdStatus: Down
  bgpStatus: Established
  extensions:
    lastTransitionTime: '2027-01-09T12:08:03Z'
  node: n1
  peer: 198.18.0.1
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata:
  labels:
    metallb.io/component-type: controller
  name: controller
  namespace: metallb-system
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:03Z'
    message: ''
    reason: Reconciled
    status: 'True'
    type: poolReconcilerValid
  - lastTransitionTime: '2027-01-09T12:08:03Z'
    message: 'IPAddressPool metallb-system/spare: no advertisement selects this pool, so its addresses are not announced: create an
      L2Advertisement or a BGPAdvertisement'
    reason: LikelyMistakes
    status: 'True'
    type: poolReconcilerWarnings
  problems:
  - message: 'IPAddressPool metallb-system/spare: no advertisement selects this pool, so its addresses are not announced: create an
      L2Advertisement or a BGPAdvertisement'
    reason: PoolNotAdvertised
    severity: Warning
    source:
      kind: IPAddressPool
      name: spare
  result: Valid
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata:
  annotations:
    metallb.io/bgp-sessions: '[{"bgpStatus":"Established","bfdStatus":"Down","node":"n1","peer":"198.18.0.1","extensions":{"lastTransitionTime":"2027-01-09T12:08:03Z"}}]'
  labels:
    metallb.io/component-type: speaker
    metallb.io/node-name: n1
  name: speaker-n1
  namespace: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Pod
    name: speaker-1
    uid: e7179ab8-3dea-4521-836d-3907edc886e7
status:
  conditions:
  - lastTransitionTime: '2027-01-09T12:08:03Z'
    message: ''
    reason: Reconciled
    status: 'True'
    type: configReconcilerValid
  - lastTransitionTime: '2027-01-09T12:08:03Z'
    message: the speaker responds to queries from the metallb command
    reason: Supported
    status: 'True'
    type: AcceptsQueries
  - lastTransitionTime: '2027-01-09T12:08:03Z'
    message: ''
    reason: NoWarnings
    status: 'False'
    type: configReconcilerWarnings
  extensions:
    nodeAddresses:
    - 198.18.1.1
    nodeSubnets:
    - 198.18.0.0/16
  result: Valid
