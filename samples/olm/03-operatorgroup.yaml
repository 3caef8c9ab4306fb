# The operator supports only the AllNamespaces install mode, so the group must not list target namespaces.
apiVersion: operators.coreos.com/v1
kind: OperatorGroup
metadata:
  name: metallb
  namespace: metallb-system
