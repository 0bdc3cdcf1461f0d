{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "guardian.name" . }}
  labels:
    {{- include "guardian.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # Selects the peer Service, because it also includes nodes that are not ready.
  selector:
    matchLabels:
      app.kubernetes.io/name: guardian
      app.kubernetes.io/instance: {{ .Release.Name }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      scheme: {{ include "guardian.scheme" . }}
      # The alerts expect one job for each cluster, whose name contains `guardian`.
      relabelings:
        - targetLabel: job
          replacement: guardian/{{ include "guardian.clusterId" . }}
        - targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name]
      {{- with include "guardian.httpTlsName" . }}
      tlsConfig:
        serverName: {{ include "guardian.name" $ }}.{{ $.Release.Namespace }}.svc
        ca:
          secret:
            name: {{ . }}
            key: ca.crt
      {{- end }}
{{- end }}
