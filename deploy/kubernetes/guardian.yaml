# Guardian on Kubernetes 1.37 or later without Helm: three nodes in the namespace `guardian`. See docs/kubernetes.md.
#
#   kubectl create namespace guardian
#   kubectl --namespace guardian apply --filename deploy/kubernetes/guardian.yaml
#
# The nodes serve HTTPS. To upgrade a cluster that serves plain HTTP, see "HTTPS or plain HTTP" on that page.
#
# Rendered from deploy/helm/guardian by `scripts/manifests --update`. Do not edit it.
---
# Source: guardian/templates/policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: guardian
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: guardian
      app.kubernetes.io/instance: guardian
      app.kubernetes.io/component: server
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: guardian
              app.kubernetes.io/instance: guardian
              app.kubernetes.io/component: server
      ports:
        - port: peer
    - ports:
        - port: http

---
# Source: guardian/templates/policies.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: guardian
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  # A broken pod must not block the drain of its host.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: guardian
      app.kubernetes.io/instance: guardian
      app.kubernetes.io/component: server
---
# Source: guardian/templates/policies.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: guardian
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
automountServiceAccountToken: false
---
# Source: guardian/templates/secrets-job.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: guardian-pki
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
---
# Source: guardian/templates/settings.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: guardian-settings
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
data:
  guardian.toml: |

    [cluster]
    id = "guardian-guardian"

    [http]
    trusted_proxies = 0

    [http.tls]
    cert_file = "/etc/guardian/http-tls/tls.crt"
    key_file = "/etc/guardian/http-tls/tls.key"

    [identity]
    secrets_dir = "/etc/guardian/secrets"

    [limits]
    cluster_wide = true

    [peer]
    ca_file = "/etc/guardian/peer-tls/ca.crt"
    cert_file = "/etc/guardian/peer-tls/tls.crt"
    key_file = "/etc/guardian/peer-tls/tls.key"

    [[cluster.members]]
    name = "guardian-0"
    peer_addr = "guardian-0.guardian-peers.guardian.svc.cluster.local:9080"
    api_url = "https://guardian-0.guardian-peers.guardian.svc.cluster.local:8080"

    [[cluster.members]]
    name = "guardian-1"
    peer_addr = "guardian-1.guardian-peers.guardian.svc.cluster.local:9080"
    api_url = "https://guardian-1.guardian-peers.guardian.svc.cluster.local:8080"

    [[cluster.members]]
    name = "guardian-2"
    peer_addr = "guardian-2.guardian-peers.guardian.svc.cluster.local:9080"
    api_url = "https://guardian-2.guardian-peers.guardian.svc.cluster.local:8080"


---
# Source: guardian/templates/secrets-job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: guardian-pki
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      - guardian-admin
      - guardian-secrets
      - guardian-ca
      - guardian-peer-tls
      - guardian-http-ca
      - guardian-http-tls
    verbs: [get, patch]
  # Shows whether the cluster serves plain HTTP so far.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [guardian-0]
    verbs: [get]
---
# Source: guardian/templates/secrets-job.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guardian-pki
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: guardian-pki
subjects:
  - kind: ServiceAccount
    name: guardian-pki
    namespace: guardian
---
# Source: guardian/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: guardian
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/component: server
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: guardian/templates/services.yaml
# For peers and metrics: all nodes, because a cluster forms before its nodes are ready.
apiVersion: v1
kind: Service
metadata:
  name: guardian-peers
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/component: server
  ports:
    - name: peer
      port: 9080
      targetPort: peer
    - name: http
      port: 8080
      targetPort: http

---
# Source: guardian/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: guardian
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
spec:
  serviceName: guardian-peers
  replicas: 3
  # The nodes form the cluster together, so none is ready before all have started.
  podManagementPolicy: Parallel
  # Set the partition explicitly. Without it, Kubernetes 1.37 recreates an unavailable pod at the old revision.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: guardian
      app.kubernetes.io/instance: guardian
      app.kubernetes.io/component: server
  template:
    metadata:
      labels:
        app.kubernetes.io/name: guardian
        app.kubernetes.io/instance: guardian
        app.kubernetes.io/component: server
      annotations:
        checksum/settings: 4ebdff35e14e041d9f34c3015687b6232d5ff9d83be01a7426ae368949784138
    spec:
      serviceAccountName: guardian
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: guardian
              app.kubernetes.io/instance: guardian
              app.kubernetes.io/component: server
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: guardian
              app.kubernetes.io/instance: guardian
              app.kubernetes.io/component: server
      containers:
        - name: guardian
          image: guardian:0.6.0
          imagePullPolicy: IfNotPresent
          args: [server, --config, /etc/guardian/settings/guardian.toml]
          ports:
            - name: http
              containerPort: 8080
            - name: peer
              containerPort: 9080
          env:
            - name: GUARDIAN__NODE__NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: GUARDIAN__NODE__DATA_DIR
              value: /var/lib/guardian
            # For pods beyond the initial members.
            - name: GUARDIAN__NODE__PEER_ADDR
              value: $(GUARDIAN__NODE__NAME).guardian-peers.guardian.svc.cluster.local:9080
            - name: GUARDIAN__NODE__API_URL
              value: https://$(GUARDIAN__NODE__NAME).guardian-peers.guardian.svc.cluster.local:8080
            - name: GUARDIAN__HTTP__LISTEN
              value: "0.0.0.0:8080"
            - name: GUARDIAN__PEER__LISTEN
              value: "0.0.0.0:9080"
            - name: GUARDIAN__BOOTSTRAP__ADMIN_KEY_SHA256
              valueFrom:
                secretKeyRef:
                  name: guardian-secrets
                  key: admin-key-sha256
          # Local checks only: a restart does not help a node without a majority.
          startupProbe:
            httpGet:
              path: /startupz
              port: http
              scheme: HTTPS
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/guardian
            - name: settings
              mountPath: /etc/guardian/settings
              readOnly: true
            - name: secrets
              mountPath: /etc/guardian/secrets
              readOnly: true
            # No subPath: files mounted that way are not updated when the Secret changes.
            - name: peer-tls
              mountPath: /etc/guardian/peer-tls
              readOnly: true
            - name: http-tls
              mountPath: /etc/guardian/http-tls
              readOnly: true
      volumes:
        - name: settings
          configMap:
            name: guardian-settings
        - name: secrets
          secret:
            secretName: guardian-secrets
            defaultMode: 0440
        - name: peer-tls
          secret:
            secretName: guardian-peer-tls
            defaultMode: 0440
        - name: http-tls
          secret:
            secretName: guardian-http-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi

---
# Source: guardian/templates/secrets-job.yaml
# Jobs are immutable, so the name contains a hash of the pod: a changed pod creates a new Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: guardian-pki-eff72683
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
spec:
  backoffLimit: 10
  template:
    metadata:
      labels:
        app.kubernetes.io/name: guardian
        app.kubernetes.io/instance: guardian
        app.kubernetes.io/component: pki
    spec:
      serviceAccountName: guardian-pki
      restartPolicy: OnFailure
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: pki
          image: guardian:0.6.0
          imagePullPolicy: IfNotPresent
          args:
            - pki
            - kubernetes
            - --name=guardian
            - --cluster-id=guardian-guardian
            - --add-root-key
            - --https-name=guardian
            - --https-name=guardian.guardian
            - --https-name=guardian.guardian.svc
            - --https-name=guardian.guardian.svc.cluster.local
            - --https-name=*.guardian-peers.guardian.svc.cluster.local
            - --https-name=localhost
            - --https-name=127.0.0.1
            - --keep-scheme
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
---
# Source: guardian/templates/secrets-job.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: guardian-pki
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: guardian
    app.kubernetes.io/version: "0.6.0"
    app.kubernetes.io/managed-by: Helm
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels:
            app.kubernetes.io/name: guardian
            app.kubernetes.io/instance: guardian
            app.kubernetes.io/component: pki
        spec:
          serviceAccountName: guardian-pki
          restartPolicy: OnFailure
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: pki
              image: guardian:0.6.0
              imagePullPolicy: IfNotPresent
              args:
                - pki
                - kubernetes
                - --name=guardian
                - --cluster-id=guardian-guardian
                - --add-root-key
                - --https-name=guardian
                - --https-name=guardian.guardian
                - --https-name=guardian.guardian.svc
                - --https-name=guardian.guardian.svc.cluster.local
                - --https-name=*.guardian-peers.guardian.svc.cluster.local
                - --https-name=localhost
                - --https-name=127.0.0.1
                - --keep-scheme
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              resources:
                requests:
                  cpu: 10m
                  memory: 32Mi
                limits:
                  memory: 128Mi
