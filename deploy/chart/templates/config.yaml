{{- if not (include "domicile.host" .) }}
{{- fail "config.regions must list config.region, with its URL" }}
{{- end }}
{{- $secret := include "domicile.keysSecret" . }}
{{- if lookup "v1" "Secret" .Release.Namespace $secret | dig "data" "ca.key" "" }}
{{- fail (printf "the Secret %s holds ca.key, which must stay outside of the cluster" $secret) }}
{{- end }}
# The chart's pods have their own copy. This ConfigMap is for your own pods, such as one that verifies backups.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "domicile.metadata" (list . "config") | nindent 2 }}
data:
  domicile.yaml: |
    {{- include "domicile.config" . | nindent 4 }}
