{{/* The name of all resources. Members have the names of their pods, which must be DNS labels. */}}
{{- define "guardian.name" -}}
{{- .Values.fullnameOverride | default .Release.Name | replace "." "-" | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{- define "guardian.clusterId" -}}
{{- $default := printf "%s-%s" .Release.Namespace (include "guardian.name" .) -}}
{{- .Values.clusterId | default $default | trunc 63 | trimSuffix "-" -}}
{{- end }}

{{- define "guardian.image" -}}
{{- printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{- end }}

{{- define "guardian.selector" -}}
app.kubernetes.io/name: guardian
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: server
{{- end }}

{{- define "guardian.labels" -}}
app.kubernetes.io/name: guardian
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Before Kubernetes 1.37, the controller may stop two pods at once during an update. */}}
{{- define "guardian.updateStrategy" -}}
{{- $default := ternary "RollingUpdate" "OnDelete" (semverCompare ">=1.37.0-0" .Capabilities.KubeVersion.Version) -}}
{{- .Values.updateStrategy | default $default -}}
{{- end }}

{{- define "guardian.scheme" -}}
{{- .Values.http.scheme | default "https" -}}
{{- end }}

{{/* The Secret with the certificate for clients; empty with plain HTTP. */}}
{{- define "guardian.httpTlsName" -}}
{{- if eq (include "guardian.scheme" .) "https" -}}
{{- .Values.http.tls.secretName | default (printf "%s-http-tls" (include "guardian.name" .)) -}}
{{- end -}}
{{- end }}

{{/* Not empty if the Job creates the certificate for clients. */}}
{{- define "guardian.issuesHttps" -}}
{{- if and (include "guardian.httpTlsName" .) (not .Values.http.tls.secretName) }}true{{ end -}}
{{- end }}

{{/*
Fails if the default scheme would cut clients off. Takes a list: the template context, and the settings file that the
release has. That is empty where Helm cannot look it up.
*/}}
{{- define "guardian.checkScheme" -}}
{{- $stored := last . -}}
{{- with first . -}}
{{- $exists := or .Release.IsUpgrade .Values.clusterFormed -}}
{{- if and (eq (include "guardian.scheme" .) "http") .Values.http.tls.secretName -}}
{{- fail "http.tls.secretName would be ignored, because http.scheme is http: remove one of them" -}}
{{- else if or .Values.http.scheme .Values.http.tls.secretName -}}
{{- else if and $exists (not (contains "/etc/guardian/http-tls/" $stored)) -}}
{{- fail "this release may serve plain HTTP, and an upgrade never changes that by itself. Set http.scheme to http to keep it, or to https once its clients are ready: see docs/kubernetes.md" -}}
{{- else if .Values.gateway.enabled -}}
{{- fail "a Gateway reaches the pods without TLS, unless it has a BackendTLSPolicy. Set http.scheme to http, or to https with such a policy" -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The URL of a host. Takes a list: the template context and the host. */}}
{{- define "guardian.url" -}}
{{- $context := first . -}}
{{- printf "%s://%s:%d" (include "guardian.scheme" $context) (last .) (int $context.Values.http.port) -}}
{{- end }}

{{/* The URL for clients in this Kubernetes cluster. */}}
{{- define "guardian.serviceUrl" -}}
{{- include "guardian.url" (list . (printf "%s.%s.svc" (include "guardian.name" .) .Release.Namespace)) -}}
{{- end }}

{{/* The request of a probe. Takes a list: the template context and the path. */}}
{{- define "guardian.probe" -}}
path: {{ last . }}
port: http
scheme: {{ include "guardian.scheme" (first .) | upper }}
{{- end }}

{{/* The domain of the pods. */}}
{{- define "guardian.podDomain" -}}
{{- printf "%s-peers.%s.svc.%s" (include "guardian.name" .) .Release.Namespace .Values.clusterDomain -}}
{{- end }}

{{- define "guardian.secretsName" -}}
{{- .Values.secrets.existingSecret | default (printf "%s-secrets" (include "guardian.name" .)) -}}
{{- end }}

{{/* Not empty if the Job creates the root key of secret values. */}}
{{- define "guardian.addsRootKey" -}}
{{- $hasTransit := or (hasKey .Values.settings "secrets.transit") (contains "[secrets.transit]" .Values.extraSettings) -}}
{{- if not (or .Values.secrets.existingSecret $hasTransit) }}true{{ end -}}
{{- end }}

{{- define "guardian.peerTlsName" -}}
{{- if eq .Values.peerTls.source "secret" -}}
{{- required "peerTls.existingSecret is required with the source \"secret\"" .Values.peerTls.existingSecret -}}
{{- else -}}
{{- printf "%s-peer-tls" (include "guardian.name" .) -}}
{{- end -}}
{{- end }}

{{/*
The security context of every pod: the profile "restricted" of the Pod Security Standards. OpenShift refuses ids
outside the range of the namespace, and fills in those that are missing.
*/}}
{{- define "guardian.podSecurity" -}}
{{- $detected := and (eq (toString .Values.openShift) "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1") -}}
runAsNonRoot: true
{{- if not (or $detected (eq (toString .Values.openShift) "true")) }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{/* The hosts on which every pod may run. */}}
{{- define "guardian.placement" -}}
{{- $placement := dict -}}
{{- range $name, $value := pick .Values "nodeSelector" "tolerations" -}}
{{- if $value }}{{ $_ := set $placement $name $value }}{{ end -}}
{{- end -}}
{{- with $placement }}{{ toYaml . }}{{ end -}}
{{- end }}

{{/* The source of the volume with the CA of the database; empty without one. */}}
{{- define "guardian.databaseCa" -}}
{{- with .Values.identity.database.ca -}}
{{- $items := list (dict "key" .key "path" "ca.crt") -}}
{{- if and .secretName .configMapName -}}
{{- fail "set either identity.database.ca.secretName or identity.database.ca.configMapName, not both" -}}
{{- else if .secretName -}}
{{- toYaml (dict "secret" (dict "secretName" .secretName "items" $items)) -}}
{{- else if .configMapName -}}
{{- toYaml (dict "configMap" (dict "name" .configMapName "items" $items)) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "guardian.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* The folder or the bucket for backups; empty without backups. */}}
{{- define "guardian.backupDir" -}}
{{- if and .Values.backup.volume .Values.backup.bucket -}}
{{- fail "set either backup.volume or backup.bucket, not both" -}}
{{- end -}}
{{- if .Values.backup.volume }}/var/backups/guardian{{ else }}{{ trimSuffix "/" .Values.backup.bucket }}{{ end -}}
{{- end }}

{{/* The settings that all nodes share. Values that differ between pods are environment variables. */}}
{{- define "guardian.settings" -}}
{{- $own := dict
  "cluster" (dict "id" (include "guardian.clusterId" .))
  "http" (dict "trusted_proxies" .Values.http.trustedProxies)
  "identity" (dict "secrets_dir" "/etc/guardian/secrets")
  "peer" (dict
    "ca_file" "/etc/guardian/peer-tls/ca.crt"
    "cert_file" "/etc/guardian/peer-tls/tls.crt"
    "key_file" "/etc/guardian/peer-tls/tls.key") -}}
{{- if include "guardian.httpTlsName" . -}}
{{- $files := dict "cert_file" "/etc/guardian/http-tls/tls.crt" "key_file" "/etc/guardian/http-tls/tls.key" -}}
{{- $_ := set $own "http.tls" $files -}}
{{- end -}}
{{- $backupDir := include "guardian.backupDir" . -}}
{{- if $backupDir -}}
{{- $schedule := dict
  "dir" $backupDir
  "schedule" .Values.backup.schedule
  "increment_seconds" (int .Values.backup.incrementSeconds)
  "keep" (int .Values.backup.keep) -}}
{{- if .Values.backup.keySecret -}}
{{- $_ := set $schedule "key_file" "/etc/guardian/backup-key/backup.key" -}}
{{- end -}}
{{- $_ := set $own "backup" $schedule -}}
{{- end -}}
{{- if .Values.identity.database.secretName -}}
{{- $_ := set $own.identity "database_file" "/etc/guardian/database/url" -}}
{{- end -}}
{{- include "guardian.checkSettings" (list . $own) -}}
{{- /* A new release gets cluster-wide rate limits. An upgrade keeps what the release has. */ -}}
{{- $defaults := dict -}}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-settings" (include "guardian.name" .)) -}}
{{- include "guardian.checkScheme" (list . (dig "data" "guardian.toml" "" $stored)) -}}
{{- $isWide := or .Release.IsInstall (contains "cluster_wide = true" (dig "data" "guardian.toml" "" $stored)) -}}
{{- if and $isWide (not (contains "[limits]" .Values.extraSettings)) -}}
{{- $_ := set $defaults "limits" (dict "cluster_wide" true) -}}
{{- end -}}
{{- range $section, $values := mergeOverwrite $defaults (deepCopy .Values.settings) $own }}
[{{ $section }}]
{{- range $key, $value := $values }}
{{ $key }} = {{ toJson $value }}
{{- end }}
{{ end }}
{{- range $number := until (int .Values.initialMembers) }}
{{- $host := printf "%s-%d.%s" (include "guardian.name" $) $number (include "guardian.podDomain" $) }}
[[cluster.members]]
name = "{{ include "guardian.name" $ }}-{{ $number }}"
peer_addr = "{{ $host }}:9080"
api_url = "{{ include "guardian.url" (list $ $host) }}"
{{ end }}
{{- .Values.extraSettings }}
{{- end }}

{{/* The environment variables of a node. */}}
{{- define "guardian.env" -}}
{{- $pod := printf "$(GUARDIAN__NODE__NAME).%s" (include "guardian.podDomain" .) -}}
- name: GUARDIAN__NODE__NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: GUARDIAN__NODE__DATA_DIR
  value: /var/lib/guardian
# For pods beyond the initial members.
- name: GUARDIAN__NODE__PEER_ADDR
  value: {{ $pod }}:9080
- name: GUARDIAN__NODE__API_URL
  value: {{ include "guardian.url" (list . $pod) }}
- name: GUARDIAN__HTTP__LISTEN
  value: "0.0.0.0:{{ .Values.http.port }}"
{{- if not (include "guardian.httpTlsName" .) }}
# Not in the settings file, which the pods of the previous release still read during an upgrade.
- name: GUARDIAN__HTTP__ALLOW_PLAINTEXT
  value: "true"
{{- end }}
- name: GUARDIAN__PEER__LISTEN
  value: "0.0.0.0:9080"
- name: GUARDIAN__BOOTSTRAP__ADMIN_KEY_SHA256
  valueFrom:
    secretKeyRef:
      name: {{ include "guardian.secretsName" . }}
      key: admin-key-sha256
{{- if include "guardian.databaseCa" . }}
# The default for `sslrootcert` in the address of the database.
- name: PGSSLROOTCERT
  value: /etc/guardian/database-ca/ca.crt
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The folders of a node. */}}
{{- define "guardian.mounts" -}}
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
{{- if include "guardian.httpTlsName" . }}
- name: http-tls
  mountPath: /etc/guardian/http-tls
  readOnly: true
{{- end }}
{{- if .Values.identity.database.secretName }}
- name: database
  mountPath: /etc/guardian/database
  readOnly: true
{{- end }}
{{- if include "guardian.databaseCa" . }}
- name: database-ca
  mountPath: /etc/guardian/database-ca
  readOnly: true
{{- end }}
{{- if (.Values.identity.providers).secretName }}
- name: providers
  mountPath: /etc/guardian/providers
  readOnly: true
{{- end }}
{{- if .Values.backup.keySecret }}
- name: backup-key
  mountPath: /etc/guardian/backup-key
  readOnly: true
{{- end }}
{{- if .Values.backup.volume }}
- name: backups
  mountPath: /var/backups/guardian
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The pod of a Job. Takes a list: the template context, the component name and the command's arguments. */}}
{{- define "guardian.jobPod" -}}
{{- $component := index . 1 }}
{{- $arguments := last . }}
{{- with first . -}}
metadata:
  labels:
    app.kubernetes.io/name: guardian
    app.kubernetes.io/instance: {{ .Release.Name }}
    app.kubernetes.io/component: {{ $component }}
spec:
  serviceAccountName: {{ include "guardian.name" . }}-{{ $component }}
  restartPolicy: OnFailure
  securityContext: {{- include "guardian.podSecurity" . | nindent 4 }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with include "guardian.placement" . }}
  {{- . | nindent 2 }}
  {{- end }}
  containers:
    - name: {{ $component }}
      image: {{ include "guardian.image" . }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: {{- toYaml $arguments | nindent 8 }}
      securityContext: {{- include "guardian.containerSecurity" . | nindent 8 }}
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
{{- end }}
{{- end }}

{{/* The pod that creates and renews Secrets. */}}
{{- define "guardian.secretsPod" -}}
{{- $name := printf "--name=%s" (include "guardian.name" .) }}
{{- $arguments := list "pki" "kubernetes" $name (printf "--cluster-id=%s" (include "guardian.clusterId" .)) }}
{{- if ne .Values.peerTls.source "job" }}
{{- $arguments = append $arguments "--no-certificates" }}
{{- end }}
{{- if include "guardian.addsRootKey" . }}
{{- $arguments = append $arguments "--add-root-key" }}
{{- end }}
{{- if include "guardian.issuesHttps" . }}
{{- $own := include "guardian.name" . }}
{{- $service := printf "%s.%s" $own .Release.Namespace }}
{{- $full := printf "%s.svc.%s" $service .Values.clusterDomain }}
{{- $pods := printf "*.%s" (include "guardian.podDomain" .) }}
{{- /* The last two are for forwarded ports. */}}
{{- $hosts := list $own $service (printf "%s.svc" $service) $full $pods "localhost" "127.0.0.1" }}
{{- range concat $hosts (.Values.http.tls.names | default list) | uniq }}
{{- $arguments = append $arguments (printf "--https-name=%s" .) }}
{{- end }}
{{- if not .Values.http.scheme }}
{{- $arguments = append $arguments "--keep-scheme" }}
{{- end }}
{{- end }}
{{- include "guardian.jobPod" (list . "pki" $arguments) }}
{{- end }}
