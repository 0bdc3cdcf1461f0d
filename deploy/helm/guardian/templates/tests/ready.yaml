# `helm test`: checks through the Service that a node is ready.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "guardian.name" . }}-test
  labels: {{- include "guardian.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  config.toml: |
    current = "test"
    [contexts.test]
    servers = ["{{ include "guardian.serviceUrl" . }}"]
    {{- if include "guardian.httpTlsName" . }}
    ca_file = "/etc/http-tls/ca.crt"
    {{- end }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "guardian.name" . }}-test
  labels: {{- include "guardian.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {{- include "guardian.podSecurity" . | nindent 4 }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with include "guardian.placement" . }}
  {{- . | nindent 2 }}
  {{- end }}
  containers:
    - name: guardian
      image: {{ include "guardian.image" . }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: [api, GET, /readyz]
      env:
        - name: GUARDIAN_CONFIG
          value: /etc/guardian/config.toml
      securityContext: {{- include "guardian.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - name: config
          mountPath: /etc/guardian
          readOnly: true
        {{- if include "guardian.httpTlsName" . }}
        - name: http-tls
          mountPath: /etc/http-tls
          readOnly: true
        {{- end }}
  volumes:
    - name: config
      configMap:
        name: {{ include "guardian.name" . }}-test
    {{- with include "guardian.httpTlsName" . }}
    - name: http-tls
      secret:
        secretName: {{ . }}
        items:
          - key: ca.crt
            path: ca.crt
    {{- end }}
