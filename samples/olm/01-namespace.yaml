# Speakers use the host network, which only the privileged Pod Security level allows.
apiVersion: v1
kind: Namespace
metadata:
  name: metallb-system
  labels:
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/audit: privileged
    pod-security.kubernetes.io/warn: privileged
    # Prevents OpenShift from changing the labels above.
    security.openshift.io/scc.podSecurityLabelSync: "false"
