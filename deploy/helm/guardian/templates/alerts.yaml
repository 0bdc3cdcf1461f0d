{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "guardian.name" . }}
  labels:
    {{- include "guardian.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $rules := .Files.Get "files/rules.yaml" }}
  {{- with .Values.prometheusRule.runbookBaseUrl }}
  {{- $base := trimSuffix "/" . }}
  {{- $parsed := fromYaml $rules }}
  {{- range $parsed.groups }}
  {{- range .rules }}
  {{- with .annotations }}
  {{- $_ := set . "runbook_url" (printf "%s/%s" $base (replace ".md#" ".html#" .runbook)) }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- $rules = toYaml $parsed }}
  {{- end }}
  {{- $rules | trim | nindent 2 }}
{{- end }}
{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "guardian.name" . }}-dashboard
  labels:
    {{- include "guardian.labels" . | nindent 4 }}
    {{- toYaml .Values.dashboard.labels | nindent 4 }}
data:
  guardian.json: |
    {{- .Files.Get "files/dashboard.json" | trim | nindent 4 }}
{{- end }}
