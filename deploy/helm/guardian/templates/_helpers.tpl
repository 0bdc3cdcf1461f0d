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
{{- if .Values.http.tls.secretName }}https{{ else }}http{{ end -}}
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
{{- if .Values.http.tls.secretName -}}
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
{{- if .Values.http.tls.secretName }}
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
{{- include "guardian.jobPod" (list . "pki" $arguments) }}
{{- end }}
