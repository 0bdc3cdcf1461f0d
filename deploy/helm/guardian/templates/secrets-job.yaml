{{- /* Creates missing Secrets. A daily run renews the certificates that are due. */ -}}
{{- $certificates := or (eq .Values.peerTls.source "job") (include "guardian.issuesHttps" .) }}
{{- if or $certificates (not .Values.secrets.existingSecret) }}
{{- $name := printf "%s-pki" (include "guardian.name" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "guardian.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "guardian.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- range list "admin" "secrets" "ca" "peer-tls" "http-ca" "http-tls" }}
      - {{ include "guardian.name" $ }}-{{ . }}
      {{- end }}
    verbs: [get, patch]
  # Shows whether the cluster serves plain HTTP so far.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ include "guardian.name" . }}-0]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "guardian.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
---
# Jobs are immutable, so the name contains a hash of the pod: a changed pod creates a new Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ include "guardian.secretsPod" . | sha256sum | trunc 8 }}
  labels: {{- include "guardian.labels" . | nindent 4 }}
spec:
  backoffLimit: 10
  template: {{- include "guardian.secretsPod" . | nindent 4 }}
{{- if $certificates }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- include "guardian.labels" . | nindent 4 }}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      template: {{- include "guardian.secretsPod" . | nindent 8 }}
{{- end }}
{{- end }}
