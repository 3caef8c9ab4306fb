# Values for the upstream Helm chart. The chart in bundle/chart accepts them too.
loadBalancerClass: example.com/metallb
prometheus:
  metricsPort: 7472
  serviceMonitor:
    enabled: true
controller:
  logLevel: info
  resources:
    limits:
      memory: 128Mi
  tolerations:
  - key: node-role.kubernetes.io/control-plane
    operator: Exists
    effect: NoSchedule
speaker:
  logLevel: info
  nodeSelector:
    node-role.kubernetes.io/worker: ""
  memberlist:
    mlBindPort: 7946
  frr:
    enabled: false
frrk8s:
  enabled: false
networkpolicies:
  enabled: true
  apiPort: 6443
