apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: metallb-speaker
  annotations:
    kubernetes.io/description: Allows MetalLB speakers to use the host network and raw sockets.
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
allowHostDirVolumePlugin: false
allowHostIPC: false
allowHostNetwork: true
allowHostPID: false
allowHostPorts: true
allowPrivilegeEscalation: false
allowPrivilegedContainer: false
allowedCapabilities:
- NET_RAW
defaultAddCapabilities: []
fsGroup:
  type: RunAsAny
readOnlyRootFilesystem: false
requiredDropCapabilities:
- ALL
runAsUser:
  type: RunAsAny
seLinuxContext:
  type: RunAsAny
supplementalGroups:
  type: RunAsAny
users: []
groups: []
volumes:
- configMap
- downwardAPI
- emptyDir
- projected
- secret
---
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
    - protocol: UDP
      port: 5353
    - protocol: TCP
      port: 5353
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
    expression: '"metallb-system"'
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
apiVersion: v1
kind: ConfigMap
metadata:
  name: frr-startup
  namespace: metallb-system
  labels:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.27
    helm.sh/chart: frr-k8s-0.0.27
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
data:
  daemons: |
    # MetalLB needs bgpd for BGP and bfdd for BFD. FRR always starts zebra, staticd and watchfrr.
    bgpd=yes
    bfdd=yes
    ospfd=no
    ospf6d=no
    ripd=no
    ripngd=no
    isisd=no
    pimd=no
    ldpd=no
    nhrpd=no
    eigrpd=no
    babeld=no
    sharpd=no
    pbrd=no
    fabricd=no
    vrrpd=no

    vtysh_enable=yes
    zebra_options="  -A 127.0.0.1 -s 90000000 --limit-fds 100000 -K 120"
    bgpd_options="   -A 127.0.0.1 -p 0 --limit-fds 100000"
    staticd_options="-A 127.0.0.1 --limit-fds 100000"
    bfdd_options="   -A 127.0.0.1 --limit-fds 100000"
    ospfd_options="-A 127.0.0.1"
    ospf6d_options="-A ::1"
    ripd_options="-A 127.0.0.1"
    ripngd_options="-A ::1"
    isisd_options="-A 127.0.0.1"
    pimd_options="-A 127.0.0.1"
    ldpd_options="-A 127.0.0.1"
    nhrpd_options="-A 127.0.0.1"
    eigrpd_options="-A 127.0.0.1"
    babeld_options="-A 127.0.0.1"
    sharpd_options="-A 127.0.0.1"
    pbrd_options="-A 127.0.0.1"
    fabricd_options="-A 127.0.0.1"
    vrrpd_options="-A 127.0.0.1"
  frr.conf: |
    ! Initial configuration. The reloader replaces it with the generated configuration.
    frr version 8.0
    frr defaults traditional
    hostname Router
    line vty
    log stdout informational
  vtysh.conf: |
    service integrated-vtysh-config
---
apiVersion: v1
kind: Service
metadata:
  name: frr-k8s-webhook-service
  namespace: metallb-system
  annotations:
    service.beta.openshift.io/serving-cert-secret-name: frr-k8s-webhook-server-cert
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
  selector:
    component: statuscleaner
  ports:
  - protocol: TCP
    port: 443
    targetPort: webhook
---
apiVersion: v1
kind: Service
metadata:
  name: controller-monitor-service
  namespace: metallb-system
  labels:
    name: controller-monitor-service
    metallb.io/inventory: metallb-system
  annotations:
    service.beta.openshift.io/serving-cert-secret-name: controller-certs-secret
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  selector:
    app: metallb
    component: controller
  ports:
  - name: metricshttps
    protocol: TCP
    port: 9120
    targetPort: metricshttps
  clusterIP: None
---
apiVersion: v1
kind: Service
metadata:
  name: speaker-monitor-service
  namespace: metallb-system
  labels:
    app: metallb
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.0
    component: speaker
    helm.sh/chart: metallb-0.0.0
    name: speaker-monitor-service
    metallb.io/inventory: metallb-system
  annotations:
    service.beta.openshift.io/serving-cert-secret-name: speaker-certs-secret
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  selector:
    app: metallb
    component: speaker
  ports:
  - name: metricshttps
    protocol: TCP
    port: 9120
    targetPort: metricshttps
  clusterIP: None
---
apiVersion: v1
kind: Service
metadata:
  name: frr-k8s-monitor-service
  namespace: metallb-system
  labels:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.27
    helm.sh/chart: frr-k8s-0.0.27
    name: frr-k8s-monitor-service
    metallb.io/inventory: metallb-system
  annotations:
    service.beta.openshift.io/serving-cert-secret-name: frr-k8s-certs-secret
  ownerReferences:
  - apiVersion: metallb.io/v1beta1
    kind: MetalLB
    name: metallb
    uid: 7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a
    controller: true
    blockOwnerDeletion: true
spec:
  selector:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
  ports:
  - name: metricshttps
    protocol: TCP
    port: 9140
    targetPort: metricshttps
  - name: frrmetricshttps
    protocol: TCP
    port: 9141
    targetPort: frrmetricshttps
  clusterIP: None
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: frr-k8s
  namespace: metallb-system
  labels:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.27
    helm.sh/chart: frr-k8s-0.0.27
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
      app: frr-k8s
      app.kubernetes.io/component: frr-k8s
  template:
    metadata:
      labels:
        app: frr-k8s
        app.kubernetes.io/component: frr-k8s
        app.kubernetes.io/name: frr-k8s
      annotations:
        openshift.io/required-scc: privileged
    spec:
      serviceAccountName: frr-k8s-daemon
      hostNetwork: true
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 0
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node-role.kubernetes.io/master
        operator: Exists
        effect: NoSchedule
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
      priorityClassName: system-node-critical
      initContainers:
      - name: cp-frr-files
        image: quay.io/frrouting/frr:10.6.2
        command:
        - /bin/sh
        - -c
        - cp -rLf /tmp/frr/* /etc/frr/
        securityContext:
          allowPrivilegeEscalation: false
          runAsUser: 100
          runAsGroup: 101
        volumeMounts:
        - name: frr-startup
          mountPath: /tmp/frr
        - name: frr-conf
          mountPath: /etc/frr
      - name: cp-reloader
        image: quay.io/metallb/frr-k8s:v0.0.27
        command:
        - /bin/sh
        - -c
        - cp -f /frr-reloader.sh /etc/frr_reloader/
        volumeMounts:
        - name: reloader
          mountPath: /etc/frr_reloader
      - name: cp-metrics
        image: quay.io/metallb/frr-k8s:v0.0.27
        command:
        - /bin/sh
        - -c
        - cp -f /frr-metrics /etc/frr_metrics/
        volumeMounts:
        - name: metrics
          mountPath: /etc/frr_metrics
      - name: cp-frr-status
        image: quay.io/metallb/frr-k8s:v0.0.27
        command:
        - /bin/sh
        - -c
        - cp -f /frr-status /etc/frr_status/
        volumeMounts:
        - name: frr-status
          mountPath: /etc/frr_status
      containers:
      - name: controller
        image: quay.io/metallb/frr-k8s:v0.0.27
        command:
        - /frr-k8s
        args:
        - --node-name=$(NODE_NAME)
        - --namespace=$(NAMESPACE)
        - --metrics-bind-address=0.0.0.0:9140
        - --log-level=info
        - --metrics-cert-dir=/etc/metrics
        env:
        - name: FRR_CONFIG_FILE
          value: /etc/frr_reloader/frr.conf
        - name: FRR_RELOADER_PID_FILE
          value: /etc/frr_reloader/reloader.pid
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: spec.nodeName
        - name: NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        ports:
        - name: metricshttps
          containerPort: 9140
          protocol: TCP
        resources:
          requests:
            cpu: 100m
            memory: 64Mi
        livenessProbe:
          httpGet:
            path: /healthz
            port: 7572
            host: 127.0.0.1
          initialDelaySeconds: 10
          periodSeconds: 10
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: 7572
            host: 127.0.0.1
          initialDelaySeconds: 1
          periodSeconds: 2
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 15
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            add:
            - NET_RAW
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: reloader
          mountPath: /etc/frr_reloader
        - name: metrics-certs
          mountPath: /etc/metrics
          readOnly: true
      - name: frr
        image: quay.io/frrouting/frr:10.6.2
        command:
        - /bin/sh
        - -c
        - /sbin/tini -- /usr/lib/frr/docker-start
        env:
        - name: TINI_SUBREAPER
          value: "true"
        resources:
          requests:
            cpu: 100m
            memory: 64Mi
        livenessProbe:
          httpGet:
            path: /livez
            port: 9141
            scheme: HTTPS
          initialDelaySeconds: 10
          periodSeconds: 10
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 6
        startupProbe:
          httpGet:
            path: /livez
            port: 9141
            scheme: HTTPS
          periodSeconds: 5
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 30
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            add:
            - NET_ADMIN
            - NET_RAW
            - SYS_ADMIN
            - NET_BIND_SERVICE
          readOnlyRootFilesystem: true
        volumeMounts:
        - name: frr-sockets
          mountPath: /var/run/frr
        - name: frr-conf
          mountPath: /etc/frr
        - name: frr-tmp
          mountPath: /var/tmp/frr
        - name: frr-lib
          mountPath: /var/lib/frr
      - name: reloader
        image: quay.io/frrouting/frr:10.6.2
        command:
        - /etc/frr_reloader/frr-reloader.sh
        volumeMounts:
        - name: frr-sockets
          mountPath: /var/run/frr
        - name: frr-conf
          mountPath: /etc/frr
        - name: reloader
          mountPath: /etc/frr_reloader
        - name: frr-log
          mountPath: /var/log/frr
      - name: frr-metrics
        image: quay.io/frrouting/frr:10.6.2
        command:
        - /etc/frr_metrics/frr-metrics
        args:
        - --metrics-port=9141
        - --metrics-bind-address=0.0.0.0
        - --tls-cert-file=/etc/metrics/tls.crt
        - --tls-private-key-file=/etc/metrics/tls.key
        env:
        - name: VTYSH_HISTFILE
          value: /dev/null
        ports:
        - name: frrmetricshttps
          containerPort: 9141
          protocol: TCP
        volumeMounts:
        - name: frr-sockets
          mountPath: /var/run/frr
        - name: frr-conf
          mountPath: /etc/frr
        - name: metrics
          mountPath: /etc/frr_metrics
        - name: metrics-certs
          mountPath: /etc/metrics
          readOnly: true
      - name: frr-status
        image: quay.io/frrouting/frr:10.6.2
        command:
        - /etc/frr_status/frr-status
        args:
        - --node-name=$(NODE_NAME)
        - --namespace=$(NAMESPACE)
        - --pod-name=$(POD_NAME)
        - --log-level=info
        - --poll-interval=10s
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: spec.nodeName
        - name: NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: VTYSH_HISTFILE
          value: /dev/null
        volumeMounts:
        - name: frr-sockets
          mountPath: /var/run/frr
        - name: frr-conf
          mountPath: /etc/frr
        - name: frr-status
          mountPath: /etc/frr_status
      volumes:
      - name: frr-startup
        configMap:
          name: frr-startup
      - name: frr-sockets
        emptyDir: {}
      - name: frr-conf
        emptyDir: {}
      - name: reloader
        emptyDir: {}
      - name: metrics
        emptyDir: {}
      - name: frr-tmp
        emptyDir: {}
      - name: frr-lib
        emptyDir: {}
      - name: frr-log
        emptyDir: {}
      - name: frr-status
        emptyDir: {}
      - name: metrics-certs
        secret:
          secretName: frr-k8s-certs-secret
          optional: true
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 15
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: statuscleaner
  namespace: metallb-system
  labels:
    app: frr-k8s
    app.kubernetes.io/component: frr-k8s
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: v0.0.27
    component: statuscleaner
    helm.sh/chart: frr-k8s-0.0.27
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
      component: statuscleaner
  template:
    metadata:
      labels:
        component: statuscleaner
      annotations:
        kubectl.kubernetes.io/default-container: frr-k8s-statuscleaner
        openshift.io/required-scc: privileged
    spec:
      serviceAccountName: frr-k8s-daemon
      hostNetwork: true
      terminationGracePeriodSeconds: 10
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node-role.kubernetes.io/master
        operator: Exists
        effect: NoSchedule
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 5
      priorityClassName: system-cluster-critical
      securityContext:
        runAsUser: 65534
        runAsNonRoot: true
      containers:
      - name: frr-k8s-statuscleaner
        image: quay.io/metallb/frr-k8s:v0.0.27
        command:
        - /statuscleaner
        args:
        - --webhook-port=19443
        - --log-level=info
        - --disable-cert-rotation=true
        - --namespace=$(NAMESPACE)
        env:
        - name: NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        ports:
        - name: webhook
          containerPort: 19443
          protocol: TCP
        resources:
          requests:
            cpu: 100m
            memory: 64Mi
        livenessProbe:
          httpGet:
            path: /healthz
            port: 19443
            scheme: HTTPS
          initialDelaySeconds: 10
          periodSeconds: 10
          timeoutSeconds: 10
          successThreshold: 1
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /healthz
            port: 19443
            scheme: HTTPS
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
          secretName: frr-k8s-webhook-server-cert
          defaultMode: 420
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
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
  annotations:
    metallb.io/upstream-image: "true"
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
        openshift.io/required-scc: metallb-speaker
    spec:
      serviceAccountName: speaker
      hostNetwork: true
      terminationGracePeriodSeconds: 30
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node-role.kubernetes.io/master
        operator: Exists
        effect: NoSchedule
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
      priorityClassName: system-node-critical
      containers:
      - name: speaker
        image: quay.io/metallb/speaker:v0.16.1
        command:
        - /speaker
        args:
        - --port=9120
        - --health-probe-port=17472
        - --log-level=info
        - --metrics-cert-dir=/etc/metrics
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
        - name: METALLB_BGP_TYPE
          value: frr-k8s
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
          requests:
            cpu: 100m
            memory: 64Mi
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
            - NET_RAW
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
        - name: metrics-certs
          mountPath: /etc/metrics
          readOnly: true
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
      - name: metrics-certs
        secret:
          secretName: speaker-certs-secret
          optional: true
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 15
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
        openshift.io/required-scc: restricted-v2
    spec:
      serviceAccountName: controller
      terminationGracePeriodSeconds: 10
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 5
      priorityClassName: system-cluster-critical
      securityContext:
        runAsNonRoot: true
      containers:
      - name: controller
        image: quay.io/metallb/controller:v0.16.1
        command:
        - /controller
        args:
        - --port=9120
        - --health-probe-port=17472
        - --log-level=info
        - --webhook-mode=disabled
        - --metrics-cert-dir=/etc/metrics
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
        - name: METALLB_BGP_TYPE
          value: frr-k8s
        ports:
        - name: metricshttps
          containerPort: 9120
          protocol: TCP
        resources:
          requests:
            cpu: 100m
            memory: 64Mi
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
        - name: metrics-certs
          mountPath: /etc/metrics
          readOnly: true
      volumes:
      - name: cert
        secret:
          secretName: metallb-webhook-cert
          defaultMode: 420
          optional: true
      - name: metrics-certs
        secret:
          secretName: controller-certs-secret
          optional: true
  strategy:
    type: RollingUpdate
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: frr-k8s-validating-webhook-configuration
  annotations:
    service.beta.openshift.io/inject-cabundle: "true"
  labels:
    metallb.io/inventory: metallb-system
  ownerReferences:
  - apiVersion: v1
    kind: Namespace
    name: metallb-system
    uid: namespace-uid
webhooks:
- name: frrconfigurationsvalidationwebhook.metallb.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: frr-k8s-webhook-service
      namespace: metallb-system
      path: /validate-frrk8s-metallb-io-v1beta1-frrconfiguration
  failurePolicy: Fail
  rules:
  - apiGroups:
    - frrk8s.metallb.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - frrconfigurations
    scope: '*'
  sideEffects: None
