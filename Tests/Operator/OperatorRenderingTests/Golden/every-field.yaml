apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: controller
  namespace: metallb-system
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      app: metallb
      component: controller
  policyTypes:
  - Egress
  - Ingress
  ingress:
  - ports:
    - protocol: TCP
      port: metricshttps
  egress:
  - ports:
    - protocol: TCP
      port: 6443
  - ports:
    - protocol: UDP
      port: 53
    - protocol: TCP
      port: 53
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-node-failure
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - pods/status
      scope: '*'
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
  matchConditions:
  - name: controller
    expression: request.userInfo.username == 'system:serviceaccount:metallb-system:controller'
  validations:
  - expression: object.status.conditions.all(c, c in oldObject.status.conditions || (c.type == 'Ready' && c.status == 'False')) && oldObject.status.conditions.all(c, object.status.conditions.exists(n, n.type == c.type))
    message: MetalLB may only set a Pod's Ready condition to False
  - expression: object.status.all(k, k in ['conditions'] || (k in oldObject.status && object.status[k] == oldObject.status[k])) && oldObject.status.all(k, k in ['conditions'] || k in object.status)
    message: MetalLB may only change a Pod's status.conditions
  - expression: object.metadata.all(k, k in ['managedFields', 'resourceVersion', 'generation', 'deletionTimestamp', 'deletionGracePeriodSeconds'] || (k in oldObject.metadata && object.metadata[k] == oldObject.metadata[k])) && oldObject.metadata.all(k, k in ['managedFields', 'resourceVersion', 'generation', 'deletionTimestamp', 'deletionGracePeriodSeconds'] || k in object.metadata)
    message: MetalLB may not change a Pod's metadata
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-node-failure
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
spec:
  policyName: metallb-node-failure
  validationActions:
  - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-node-failure
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-node-failure
subjects:
- kind: ServiceAccount
  name: controller
  namespace: metallb-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-write-restrictions
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - metallb.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - configurationstates
      - configurationstates/status
      scope: '*'
    - apiGroups:
      - metallb.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - servicel2statuses
      - servicel2statuses/status
      scope: '*'
    - apiGroups:
      - metallb.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - servicebgpstatuses
      - servicebgpstatuses/status
      scope: '*'
    - apiGroups:
      - frrk8s.metallb.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - bgpsessionstates
      - bgpsessionstates/status
      scope: '*'
    - apiGroups:
      - frrk8s.metallb.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - frrconfigurations
      - frrconfigurations/status
      scope: '*'
    - apiGroups:
      - ""
      apiVersions:
      - '*'
      operations:
      - CREATE
      resources:
      - secrets
      - secrets/status
      scope: '*'
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
  matchConditions:
  - name: accounts
    expression: 'request.resource.resource == ''secrets'' ? request.userInfo.username in [''system:serviceaccount:metallb-system:controller'', ''system:serviceaccount:metallb-system:webhook-server''] : request.userInfo.username == ''system:serviceaccount:metallb-system:speaker'' && has(request.userInfo.extra) && ''authentication.kubernetes.io/node-name'' in request.userInfo.extra'
  variables:
  - name: node
    expression: request.userInfo.extra['authentication.kubernetes.io/node-name'][0]
  - name: frrK8sNamespace
    expression: '""'
  - name: objects
    expression: '[dyn(object), dyn(oldObject)].filter(o, o != null)'
  validations:
  - expression: request.resource.resource != 'configurationstates' || variables.objects.all(o, o.metadata.name == 'speaker-' + variables.node)
    message: a MetalLB speaker can write only the objects of its own node
  - expression: request.resource.resource != 'servicel2statuses' || variables.objects.all(o, (o.metadata.?labels[?'metallb.io/node'].orValue('') == variables.node || size(variables.node) > 63 && o.metadata.?labels[?'metallb.io/node'].orValue('').startsWith(variables.node.substring(0, 46) + '-')) && o.?status.?node.orValue(variables.node) == variables.node)
    message: a MetalLB speaker can write only the objects of its own node
  - expression: request.resource.resource != 'servicebgpstatuses' || variables.objects.all(o, (o.metadata.?labels[?'metallb.io/node'].orValue('') == variables.node || size(variables.node) > 63 && o.metadata.?labels[?'metallb.io/node'].orValue('').startsWith(variables.node.substring(0, 46) + '-')) && o.?status.?node.orValue(variables.node) == variables.node)
    message: a MetalLB speaker can write only the objects of its own node
  - expression: request.resource.resource != 'bgpsessionstates' || variables.objects.all(o, (o.metadata.?labels[?'frrk8s.metallb.io/node'].orValue('') == variables.node || size(variables.node) > 63 && o.metadata.?labels[?'frrk8s.metallb.io/node'].orValue('').startsWith(variables.node.substring(0, 46) + '-')) && o.?status.?node.orValue(variables.node) == variables.node)
    message: a MetalLB speaker can write only the objects of its own node
  - expression: request.resource.resource != 'frrconfigurations' || variables.objects.all(o, o.metadata.name == 'metallb-' + variables.node && (request.operation != 'CREATE' || request.namespace == variables.frrK8sNamespace))
    message: a MetalLB speaker can write only the FRRConfiguration of its own node, and can create it only in the namespace of an frr-k8s backend
  - expression: request.resource.resource != 'secrets' || variables.objects.all(o, o.?type.orValue('') != 'kubernetes.io/service-account-token')
    message: MetalLB cannot create service account tokens
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-write-restrictions
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
spec:
  policyName: metallb-write-restrictions
  validationActions:
  - Deny
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: metallb-excludel2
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
data:
  excludel2.yaml: |
    announcedInterfacesToExclude:
    - ^docker.*
    - ^cbr.*
    - ^dummy.*
    - ^virbr.*
    - ^lxcbr.*
    - ^veth.*
    - ^lo$
    - ^cali.*
    - ^tunl.*
    - ^flannel.*
    - ^kube-ipvs.*
    - ^cni.*
    - ^nodelocaldns.*
    - ^lxc.*
---
apiVersion: apps/v1
kind: DaemonSet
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
  selector:
    matchLabels:
      app: metallb
      component: speaker
  template:
    metadata:
      labels:
        app: metallb
        app.kubernetes.io/component: speaker
        app.kubernetes.io/name: metallb
        component: speaker
      annotations:
        speaker: demo
    spec:
      serviceAccountName: speaker
      hostNetwork: true
      terminationGracePeriodSeconds: 30
      nodeSelector:
        kubernetes.io/os: windows
        metallb: speaker
      tolerations:
      - key: node-role.kubernetes.io/master
        operator: Exists
        effect: NoSchedule
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
      - key: edge
        operator: Exists
      affinity:
        nodeAffinity: {}
      priorityClassName: system-cluster-critical
      runtimeClassName: myclass
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: speaker
        image: example.org/metallb:1
        command:
        - /speaker
        args:
        - --port=9120
        - --health-probe-port=17472
        - --log-level=debug
        - --lb-class=metallb.io/metallb
        env:
        - name: METALLB_NODE_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: spec.nodeName
        - name: METALLB_HOST
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: status.hostIP
        - name: METALLB_ML_BIND_ADDR
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: status.podIP
        - name: METALLB_ML_LABELS
          value: app=metallb,component=speaker
        - name: METALLB_ML_BIND_PORT
          value: "7946"
        - name: METALLB_ML_SECRET_KEY_PATH
          value: /etc/ml_secret_key
        - name: METALLB_BFD_SCHEDULING
          value: Realtime
        - name: METALLB_FAILOVER_DETECTION
          value: Fast
        - name: METALLB_SERVICE_PROBES
          value: Disabled
        - name: METALLB_DRAIN_ON
          value: Cordoned,OutOfService
        - name: METALLB_ICMP_REPLIES
          value: Enabled
        - name: METALLB_POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        ports:
        - name: metricshttps
          containerPort: 9120
          protocol: TCP
        - name: memberlist-tcp
          containerPort: 7946
          protocol: TCP
        - name: memberlist-udp
          containerPort: 7946
          protocol: UDP
        resources:
          limits:
            cpu: 300m
        livenessProbe:
          httpGet:
            path: /healthz
            port: 17472
            host: 127.0.0.1
          periodSeconds: 20
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 3
        readinessProbe:
          httpGet:
            path: /readyz
            port: 17472
            host: 127.0.0.1
          periodSeconds: 10
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 3
        startupProbe:
          httpGet:
            path: /healthz
            port: 17472
            host: 127.0.0.1
          initialDelaySeconds: 2
          periodSeconds: 1
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 150
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            add:
            - NET_ADMIN
            - NET_BIND_SERVICE
            - NET_RAW
            - SYS_NICE
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: memberlist-config
          mountPath: /etc/metallb/memberlist
          readOnly: true
        - name: memberlist
          mountPath: /etc/ml_secret_key
        - name: metallb-excludel2
          mountPath: /etc/metallb
      volumes:
      - name: memberlist
        secret:
          secretName: metallb-memberlist
          defaultMode: 420
      - name: metallb-excludel2
        configMap:
          name: metallb-excludel2
          defaultMode: 292
      - name: memberlist-config
        configMap:
          name: metallb-memberlist-config
          optional: true
  updateStrategy:
    type: RollingUpdate
---
apiVersion: apps/v1
kind: Deployment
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
  replicas: 2
  selector:
    matchLabels:
      app: metallb
      component: controller
  template:
    metadata:
      labels:
        app: metallb
        app.kubernetes.io/component: controller
        app.kubernetes.io/name: metallb
        component: controller
      annotations:
        controller: demo
    spec:
      serviceAccountName: controller
      terminationGracePeriodSeconds: 10
      nodeSelector:
        kubernetes.io/os: linux
        metallb: controller
      tolerations:
      - key: a
        value: b
        effect: NoExecute
        tolerationSeconds: 5
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 5
      affinity:
        nodeAffinity: {}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        nodeTaintsPolicy: Honor
        labelSelector:
          matchLabels:
            app: metallb
            component: controller
        matchLabelKeys:
        - pod-template-hash
      priorityClassName: system-cluster-critical
      runtimeClassName: myclass
      securityContext:
        runAsUser: 65534
        runAsNonRoot: true
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: controller
        image: example.org/metallb:1
        command:
        - /controller
        args:
        - --port=9120
        - --health-probe-port=17472
        - --log-level=debug
        - --lb-class=metallb.io/metallb
        - --webhook-mode=disabled
        env:
        - name: METALLB_POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: METALLB_ML_SECRET_NAME
          value: metallb-memberlist
        - name: METALLB_DEPLOYMENT
          value: controller
        - name: METALLB_FAILED_NODE_PODS
          value: MarkNotReady
        ports:
        - name: metricshttps
          containerPort: 9120
          protocol: TCP
        resources:
          limits:
            cpu: 200m
        livenessProbe:
          httpGet:
            path: /healthz
            port: 17472
          initialDelaySeconds: 10
          periodSeconds: 10
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: 17472
          initialDelaySeconds: 1
          periodSeconds: 2
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 15
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: cert
          mountPath: /tmp/k8s-webhook-server/serving-certs
          readOnly: true
      volumes:
      - name: cert
        secret:
          secretName: metallb-webhook-cert
          defaultMode: 420
          optional: true
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
