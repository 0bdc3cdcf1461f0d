{{/*
Fails if `settings` has a value that the chart would override, in the settings file or with an environment variable.
Takes a list: the template context, and the chart's own settings by section.
*/}}
{{- define "guardian.checkSettings" -}}
{{- $values := (first .).Values -}}
{{- /* The values of the chart that set each setting. The other settings of the chart are fixed. */ -}}
{{- $sources := dict
  "backup.dir" "backup.volume or backup.bucket"
  "backup.increment_seconds" "backup.incrementSeconds"
  "backup.keep" "backup.keep"
  "backup.key_file" "backup.keySecret"
  "backup.schedule" "backup.schedule"
  "bootstrap.admin_key_sha256" "secrets.existingSecret"
  "cluster.id" "clusterId"
  "cluster.members" "initialMembers"
  "http.allow_plaintext" "http.scheme"
  "http.listen" "http.port"
  "http.tls.cert_file" "http.tls.secretName"
  "http.tls.key_file" "http.tls.secretName"
  "http.trusted_proxies" "http.trustedProxies"
  "identity.database_file" "identity.database.secretName"
  "identity.secrets_dir" "secrets.existingSecret"
  "node.data_dir" "persistence"
  "node.name" "fullnameOverride"
  "peer.ca_file" "peerTls"
  "peer.cert_file" "peerTls"
  "peer.key_file" "peerTls" -}}
{{- /* The variables of guardian.env, and the members. A value that differs between pods or is secret is empty here. */ -}}
{{- $own := dict
  "bootstrap.admin_key_sha256" ""
  "cluster.members" ""
  "http.allow_plaintext" (eq (include "guardian.scheme" (first .)) "http")
  "http.listen" (printf "0.0.0.0:%d" (int $values.http.port))
  "node.api_url" ""
  "node.data_dir" "/var/lib/guardian"
  "node.name" ""
  "node.peer_addr" ""
  "peer.listen" "0.0.0.0:9080" -}}
{{- range $section, $settings := last . -}}
{{- range $key, $value := $settings -}}
{{- $_ := set $own (printf "%s.%s" $section $key) $value -}}
{{- end -}}
{{- end -}}
{{- range $section, $settings := $values.settings -}}
{{- range $key, $value := $settings -}}
{{- $name := printf "%s.%s" $section $key -}}
{{- if and (hasKey $own $name) (ne (toString $value) (toString (get $own $name))) -}}
{{- $advice := ternary (printf "set %s instead" (get $sources $name)) "remove it" (hasKey $sources $name) -}}
{{- fail (printf "settings.%s would be ignored, because the chart sets it: %s" $name $advice) -}}
{{- end -}}
{{- range $values.extraEnv -}}
{{- if and (eq (upper .name) (printf "GUARDIAN__%s" (replace "." "__" $name | upper))) (ne (toString .value) (toString $value)) -}}
{{- fail (printf "settings.%s would be ignored, because extraEnv sets %s: remove one of them" $name .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with regexFind "(?m)^[ \\t]*\\[[ \\t]*(node|bootstrap)[ \\t]*\\]" $values.extraSettings -}}
{{- fail (printf "%s in extraSettings would be ignored, because the chart sets this section: remove it" (trim .)) -}}
{{- end -}}
{{- $backup := get $values.settings "backup" | default dict -}}
{{- if and $values.backup.keySecret $backup.dir (not $backup.key_file) (not (hasKey $own "backup.dir")) -}}
{{- fail "backup.keySecret would not encrypt the backups in settings.backup.dir: set backup.volume or backup.bucket instead" -}}
{{- end -}}
{{- end }}
