{{- $replicas := int .Values.replicas }}
{{- if and .Release.IsInstall (not .Values.clusterFormed) (gt $replicas 0) (lt $replicas (int .Values.initialMembers)) }}
{{- fail (printf "replicas is %d, but the cluster forms only when all its members run, and initialMembers is %v. Set both to the same number, or set clusterFormed if the cluster exists." $replicas .Values.initialMembers) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "guardian.name" . }}
  labels: {{- include "guardian.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "guardian.name" . }}-peers
  replicas: {{ .Values.replicas }}
  # The nodes form the cluster together, so none is ready before all have started.
  podManagementPolicy: Parallel
  {{- if eq (include "guardian.updateStrategy" .) "RollingUpdate" }}
  # Set the partition explicitly. Without it, Kubernetes 1.37 recreates an unavailable pod at the old revision.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  {{- else }}
  updateStrategy:
    type: OnDelete
  {{- end }}
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ .Values.persistence.whenDeleted }}
    whenScaled: {{ .Values.persistence.whenScaled }}
  selector:
    matchLabels: {{- include "guardian.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "guardian.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/settings: {{ include "guardian.settings" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "guardian.name" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext: {{- include "guardian.podSecurity" . | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with include "guardian.placement" . }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.hostSpread }}
          labelSelector:
            matchLabels: {{- include "guardian.selector" . | nindent 14 }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "guardian.selector" . | nindent 14 }}
      {{- with .Values.backup.restoreFrom }}
      {{- $dir := include "guardian.backupDir" $ | required "backup.restoreFrom needs backup.volume or backup.bucket" }}
      initContainers:
        # Only the first pod restores, and only into an empty volume. The others copy the state from it.
        - name: restore
          image: {{ include "guardian.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args:
            - restore
            - --config=/etc/guardian/settings/guardian.toml
            {{- if hasSuffix ".backup" . }}
            - --from={{ $dir }}/{{ . }}
            {{- else }}
            - --from={{ $dir }}
            - --cluster={{ . }}
            {{- with $.Values.backup.restoreIncarnation }}
            - --incarnation={{ . }}
            {{- end }}
            {{- end }}
            {{- if $.Values.backup.restoreWithoutRootKey }}
            - --without-root-key
            {{- end }}
            {{- if $.Values.backup.restoreSkipRevocations }}
            - --skip-revocations
            {{- end }}
            - --only-on={{ include "guardian.name" $ }}-0
          env: {{- include "guardian.env" $ | nindent 12 }}
          {{- with $.Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          resources: {{- toYaml $.Values.resources | nindent 12 }}
          securityContext: {{- include "guardian.containerSecurity" $ | nindent 12 }}
          volumeMounts: {{- include "guardian.mounts" $ | nindent 12 }}
      {{- end }}
      containers:
        - name: guardian
          image: {{ include "guardian.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [server, --config, /etc/guardian/settings/guardian.toml]
          ports:
            - name: http
              containerPort: {{ .Values.http.port }}
            - name: peer
              containerPort: 9080
          env: {{- include "guardian.env" . | nindent 12 }}
          {{- with $.Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          # Local checks only: a restart does not help a node without a majority.
          startupProbe:
            httpGet: {{- include "guardian.probe" (list . "/startupz") | nindent 14 }}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {{- include "guardian.probe" (list . "/livez") | nindent 14 }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {{- include "guardian.probe" (list . "/readyz") | nindent 14 }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- include "guardian.containerSecurity" . | nindent 12 }}
          volumeMounts: {{- include "guardian.mounts" . | nindent 12 }}
      volumes:
        - name: settings
          configMap:
            name: {{ include "guardian.name" . }}-settings
        - name: secrets
          secret:
            secretName: {{ include "guardian.secretsName" . }}
            defaultMode: 0440
        - name: peer-tls
          secret:
            secretName: {{ include "guardian.peerTlsName" . }}
            defaultMode: 0440
        {{- with include "guardian.httpTlsName" . }}
        - name: http-tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.identity.database }}
        {{- if .secretName }}
        - name: database
          secret:
            secretName: {{ .secretName }}
            defaultMode: 0440
            items:
              - key: {{ .key }}
                path: url
        {{- end }}
        {{- end }}
        {{- with include "guardian.databaseCa" . }}
        - name: database-ca
          {{- . | nindent 10 }}
        {{- end }}
        {{- with (.Values.identity.providers).secretName }}
        - name: providers
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.backup.keySecret }}
        - name: backup-key
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.backup.volume }}
        - name: backups
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
