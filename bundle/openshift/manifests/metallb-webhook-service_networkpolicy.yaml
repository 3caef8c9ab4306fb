apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metallb-webhook-service
spec:
  podSelector:
    matchLabels:
      app: metallb
      component: webhook-server
  policyTypes:
  - Egress
  - Ingress
  ingress:
  - ports:
    - protocol: TCP
      port: webhook
    - protocol: TCP
      port: metricshttps
  egress:
  - ports:
    - protocol: TCP
  - ports:
    - protocol: UDP
      port: 53
    - protocol: TCP
      port: 53
    - protocol: UDP
      port: 5353
    - protocol: TCP
      port: 5353
