apiVersion: operators.coreos.com/v1alpha1
kind: Subscription
metadata:
  name: metallb-operator
  namespace: metallb-system
spec:
  name: metallb-operator
  channel: stable
  source: metallb
  sourceNamespace: metallb-system
