# The settings that we recommend for production. Where one of them cannot work, such as
# on two nodes or with Cilium's kube-proxy replacement, it stays inactive, and
# `metallb status` reports that. It cannot detect the conditions under "Check".
apiVersion: metallb.io/v1beta1
kind: MetalLB
metadata:
  name: metallb
  namespace: metallb-system
spec:
  extensions:
    failover:
      # Stop sending connections to a crashed node's Pods after about 5 seconds instead of 50.
      # Requires Kubernetes 1.30 or later.
      # Check: the nodes' firewalls allow TCP as well as UDP on the gossip port (7946).
      # Check: a database that runs as a Deployment has the Pod annotation
      # metallb.io/keep-ready: "true", if it fails over when a Pod is not ready.
      failedNodePods: MarkNotReady
      # Keep TCP connections open when an address moves, or a router rehashes its flows.
      # Check: no anti-spoofing filter in a switch or hypervisor drops the packets that
      # one node forwards to another with a client's source address.
      # `metallb explain SERVICE` shows whether a Service is covered.
      connections: Handover
