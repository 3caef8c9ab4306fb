apiVersion: v1
kind: Secret
metadata:
  name: metrics-token
  namespace: metallb-system
  annotations:
    kubernetes.io/service-account.name: metrics-reader
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
type: kubernetes.io/service-account-token
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: controller-monitor
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: controller
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      caFile: /etc/prometheus/configmaps/serving-certs-ca-bundle/service-ca.crt
      certFile: /etc/prometheus/secrets/metrics-client-certs/tls.crt
      keyFile: /etc/prometheus/secrets/metrics-client-certs/tls.key
      serverName: controller-monitor-service.metallb-system.svc
      insecureSkipVerify: false
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: controller-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: speaker-monitor
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: speaker
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      caFile: /etc/prometheus/configmaps/serving-certs-ca-bundle/service-ca.crt
      certFile: /etc/prometheus/secrets/metrics-client-certs/tls.crt
      keyFile: /etc/prometheus/secrets/metrics-client-certs/tls.key
      serverName: speaker-monitor-service.metallb-system.svc
      insecureSkipVerify: false
  - port: frrmetricshttps
    honorLabels: true
    scheme: https
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      caFile: /etc/prometheus/configmaps/serving-certs-ca-bundle/service-ca.crt
      certFile: /etc/prometheus/secrets/metrics-client-certs/tls.crt
      keyFile: /etc/prometheus/secrets/metrics-client-certs/tls.key
      serverName: speaker-monitor-service.metallb-system.svc
      insecureSkipVerify: false
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: speaker-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: metallb-operator-monitor
  namespace: metallb-system
  labels:
    app: metallb
    component: operator
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: metallb-operator-monitor-service
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: metallb-webhook-server-monitor
  namespace: metallb-system
  labels:
    app: metallb
    component: webhook-server
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  endpoints:
  - port: metricshttps
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      name: metallb-webhook-server-monitor-service
---
apiVersion: v1
kind: Secret
metadata:
  name: metrics-token
  namespace: metallb-system
  annotations:
    kubernetes.io/service-account.name: metrics-reader
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
type: kubernetes.io/service-account-token
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: controller
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: controller
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: controller
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: speaker
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: speaker
    helm.sh/chart: metallb-0.0.0
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  - port: frrmetricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: speaker
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: metallb-operator
  namespace: metallb-system
  labels:
    app: metallb
    component: operator
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: operator
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: metallb-webhook-server
  namespace: metallb-system
  labels:
    app: metallb
    component: webhook-server
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podMetricsEndpoints:
  - port: metricshttps
    path: /metrics
    honorLabels: true
    scheme: https
    authorization:
      credentials:
        name: metrics-token
        key: token
    tlsConfig:
      insecureSkipVerify: true
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
    - metallb-system
  selector:
    matchLabels:
      app: metallb
      component: webhook-server
