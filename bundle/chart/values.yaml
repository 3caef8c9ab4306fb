# Container image for the operator, the controller and the speakers.
image:
  # Image repository, without a tag or digest.
  repository: "localhost/metallb"
  # Image tag, or a digest that starts with `sha256:`. If empty, the tag is `v` followed by the chart's appVersion.
  tag: ""
  # CPU architectures for which the image was built. Pods run only on matching nodes.
  architectures: ["amd64", "arm64"]

# Secrets for pulling the image from a private registry, as a list of `name` entries.
imagePullSecrets: []

# Number of replicas of the operator and of the webhook server. The operator uses leader election, so only one replica is active.
replicas: 1

# Spec of the MetalLB resource. Run `kubectl explain metallb.spec` for its fields.
spec: {}

# Pools, advertisements and peers to create with the release. Each entry can have `spec`, `labels` and `annotations`.
configuration:
  # IPAddressPool resources, keyed by name.
  ipaddresspools: {}
  # L2Advertisement resources, keyed by name.
  l2advertisements: {}
  # BGPAdvertisement resources, keyed by name.
  bgpadvertisements: {}
  # BGPPeer resources, keyed by name.
  bgppeers: {}
  # Community resources, keyed by name.
  communities: {}
  # BFDProfile resources, keyed by name.
  bfdprofiles: {}

# Additional environment variables for the operator, such as `METRICS_PORT`.
environment: {}

# NetworkPolicies for the MetalLB Pods. By default, they do not affect other Pods in the namespace.
networkpolicies:
  # Create NetworkPolicies for the MetalLB Pods.
  enabled: true

# Replace a release of upstream's chart only after every ready node has run the new images.
checkNodes: true

# Placement and resources of the operator.
operator:
  # Node selector. If null, the controller's node selector is used.
  nodeSelector: null
  # Tolerations. If null, the controller's tolerations are used.
  tolerations: null
  # Affinity rules. If null, the controller's node affinity is used.
  affinity: null
  # Name of a PriorityClass. If null, the class that you set for the controller is used.
  priorityClassName: null
  # Resource requests and limits. If null, those that you set for the controller are used.
  resources: null

# Placement and resources of the webhook server.
webhookServer:
  # Node selector. If null, the controller's node selector is used.
  nodeSelector: null
  # Tolerations. If null, the controller's tolerations are used.
  tolerations: null
  # Affinity rules. If null, the controller's node affinity is used.
  affinity: null
  # Name of a PriorityClass. If null, the class that you set for the controller is used.
  priorityClassName: null
  # Resource requests and limits. If null, those that you set for the controller are used.
  resources: null

# Placement and resources of the Job that updates the CRDs.
crdJob:
  # Node selector. If null, the controller's node selector is used.
  nodeSelector: null
  # Tolerations. If null, the controller's tolerations are used.
  tolerations: null
  # Affinity rules. If null, the controller's node affinity is used.
  affinity: null
  # Name of a PriorityClass. If null, the class that you set for the controller is used.
  priorityClassName: null
  # Resource requests and limits. If null, those that you set for the controller are used.
  resources: null

# This chart also accepts the values of the upstream MetalLB chart (controller, speaker, prometheus, tls, frrk8s and others).
# README.md lists which of them are supported. If you set a value that has no effect, the installation notes list it.
