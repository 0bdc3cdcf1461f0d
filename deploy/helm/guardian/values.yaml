# Number of pods. Pods beyond initialMembers wait until they are added: see docs/kubernetes.md in the repository.
replicas: 3
# Number of members that form the cluster at its first start; at most replicas. Do not change it when you scale.
initialMembers: 3
# Allows fewer replicas than initialMembers, after members were removed. Only needed where every update looks like an
# installation: with `helm template` and Argo CD.
clusterFormed: false
# The cluster id. It cannot be changed later. Default: the namespace and the name of the release.
clusterId: ""
# Name of all resources. Default: the name of the release.
fullnameOverride: ""

image:
  repository: guardian
  # Default: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Settings of every node, by section, such as {limits: {write_per_second: 1000}}. See docs/configuration.md. The
# chart refuses a setting that it sets itself, and names the value to use. Webhooks reach a service of the Kubernetes
# cluster only if its range is listed, as in {egress: {allow: [10.96.0.0/12]}}. Their links need http.public_url.
settings: {}
# More settings as TOML, for lists of tables such as [[identity.providers]].
extraSettings: ""
# More environment variables of the nodes.
extraEnv: []
# Secrets and ConfigMaps with environment variables, such as [{secretRef: {name: bucket}}]. They override `settings`.
extraEnvFrom: []
# More volumes of the nodes, and where they are mounted.
extraVolumes: []
extraVolumeMounts: []

# The service account of the nodes.
serviceAccount:
  # For the role of a cloud provider, such as {eks.amazonaws.com/role-arn: …}.
  annotations: {}

# The administrator key, its digest, the secrets of users' sessions, and the root key of secret values.
secrets:
  # A Secret with signing-1.pem, pepper-1.key, cluster-1.key, admin-key-sha256 and, for secret values, root-1.key.
  # Default: a Job creates it once, and adds a root key if it has none.
  existingSecret: ""

# The certificates of the members.
peerTls:
  # What creates and renews the CA and the certificate: "job" (a Job of this chart), "cert-manager", or "secret" (you
  # create the Secret).
  source: job
  # The Secret with ca.crt, tls.crt and tls.key, for the source "secret". The certificate must be for
  # *.CLUSTER_ID.guardian.internal.
  existingSecret: ""
  # An issuer of cert-manager, as {name: …, kind: ClusterIssuer}. Default: a new authority for this cluster only.
  issuerRef: {}

http:
  port: 8080
  # What the pods serve: https, or http in a private network, as behind a proxy that terminates TLS. Default: https. An
  # upgrade of a release that serves http needs this value, and so does a gateway.
  scheme: ""
  # Number of entries that proxies add to X-Forwarded-For, such as 1 behind an Ingress. See http.trusted_proxies in
  # docs/configuration.md.
  trustedProxies: 0
  tls:
    # A Secret with tls.crt and tls.key, and ca.crt for `helm test`. Default: a Job creates and renews the Secret
    # NAME-http-tls, for the names of the Services and the pods. Clients must trust its ca.crt.
    # Your own certificate must cover NAME.NAMESPACE.svc and *.NAME-peers.NAMESPACE.svc.cluster.local.
    secretName: ""
    # More names and IP addresses for the certificate of that Job, such as those of a load balancer.
    names: []

identity:
  # The Secret with the address of the PostgreSQL database. Without a database, users cannot sign in, but API keys work.
  database:
    secretName: ""
    key: url
    # The CA of the database's certificate, in a Secret or in a ConfigMap. Default: only public CAs are trusted.
    ca:
      secretName: ""
      configMapName: ""
      key: ca.crt
  providers:
    # A Secret with the client secrets of the identity providers. Each key becomes a file for client_secret_file:
    # /etc/guardian/providers/KEY.
    secretName: ""

backup:
  # A volume to which every pod can write, such as {persistentVolumeClaim: {claimName: backups}} or {nfs: {…}}. The
  # leader writes the backups. Default: no backups.
  volume: {}
  # An S3 bucket instead of a volume, such as s3://backups/prod. Set its credentials, region and endpoint in extraEnv,
  # for example AWS_REGION.
  bucket: ""
  # A Secret with a key file backup.key, to encrypt the backups. Default: no encryption.
  keySecret: ""
  # When to write backups: a cron expression in UTC.
  schedule: "@daily"
  # Seconds between two increments, which contain the changes since the last backup. 0 turns them off.
  incrementSeconds: 5
  # Number of backups to keep.
  keep: 7
  # The backup that a new Helm release restores: a file name in the volume or bucket, or a cluster id. A cluster id
  # selects the newest backed-up state of that cluster. See docs/kubernetes.md.
  restoreFrom: ""
  # The incarnation of that cluster, if several have written backups. The log of the container `restore` lists them.
  restoreIncarnation: ""
  # Restores although the root key of the backup is lost. See docs/credentials.md#root-keys.
  restoreWithoutRootKey: false
  # Does not repeat the revocations after the backup. Only if the identity database is lost, or for undoing those of an
  # intruder. See docs/backups.md.
  restoreSkipRevocations: false

persistence:
  # An upgrade cannot change the size. Resize the PersistentVolumeClaims instead.
  size: 10Gi
  storageClass: ""
  # The policy for the volumes of deleted pods: Retain or Delete.
  whenDeleted: Retain
  whenScaled: Retain

resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 2Gi

# RollingUpdate needs Kubernetes 1.37, because older versions stop a second pod before the first one is ready. Default:
# RollingUpdate from 1.37, and OnDelete before.
updateStrategy: ""
terminationGracePeriodSeconds: 60
# What happens if pods cannot be spread evenly over the hosts: DoNotSchedule or ScheduleAnyway.
hostSpread: DoNotSchedule
# For all pods, including those of the Jobs and of `helm test`.
nodeSelector: {}
tolerations: []
# On OpenShift, the platform chooses the user and the group of the pods: true, false, or "auto" to detect OpenShift.
openShift: auto
affinity: {}
priorityClassName: ""
podAnnotations: {}
podLabels: {}

service:
  type: ClusterIP
  annotations: {}

networkPolicy:
  # Closes the peer port to everything except the nodes.
  enabled: true
  # The clients that may use the client port, as NetworkPolicyPeers. Include Prometheus. Default: all.
  clients: []

serviceMonitor:
  # Needs the Prometheus operator.
  enabled: false
  interval: 15s
  labels: {}

prometheusRule:
  # Alerts for the Prometheus operator: see docs/alerts.md. They need the serviceMonitor.
  enabled: false
  labels: {}
  # The URL at which you serve the manual, such as https://docs.example.com/guardian. If it is set, every alert gets the
  # annotation runbook_url.
  runbookBaseUrl: ""

dashboard:
  # A ConfigMap with the dashboard. Grafana's sidecar finds it by its labels.
  enabled: false
  labels: {grafana_dashboard: "1"}

ingress:
  enabled: false
  className: ""
  host: ""
  tlsSecretName: ""
  # Settings of ingress-nginx for imports, which are large requests, and for watches, which are long responses. See
  # docs/production.md#proxies. If the pods serve https, the chart adds backend-protocol.
  # Other controllers need their own annotation for HTTPS.
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 256m
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"

gateway:
  # An HTTPRoute without a timeout, because watches are long responses.
  # It reaches the pods over HTTPS only with a BackendTLSPolicy.
  enabled: false
  parentRefs: []
  hostnames: []

# The domain of the Kubernetes cluster.
clusterDomain: cluster.local
