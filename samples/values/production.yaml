# Values for the chart in bundle/chart, with the settings that we recommend for production.
# samples/metallb-production.yaml explains them, and lists what you must check first.
spec:
  extensions:
    failover:
      failedNodePods: MarkNotReady
      connections: Handover
