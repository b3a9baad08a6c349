{{/* The chart's part of the configuration. Nothing here depends on replicas, so that scaling restarts no pod. */}}
{{- define "domicile.ownConfig" -}}
{{- $peers := printf "%s-peers.%s.svc:7946" .Release.Name .Release.Namespace -}}
data_dir: /var/lib/domicile/data
listen: 0.0.0.0:8443
ops_listen: 0.0.0.0:9080
operator_token_file: /etc/domicile/operator-token
{{- if not .Values.config.keyring_command }}
keyring_file: /etc/domicile/keyring.json
{{- end }}
tls_certificate_file: "{{ if .Values.tlsSecret }}/etc/domicile/public.pem{{ end }}"
tls_key_file: "{{ if .Values.tlsSecret }}/etc/domicile/public.key{{ end }}"
peer:
  listen: 0.0.0.0:7946
  advertise: ${NODE}.{{ $peers }}
  # The first addresses in alphabetical order bootstrap the cluster, so later pods only join it.
  bootstrap_expect: 3
  seeds:
    {{- range until 3 }}
    - {{ $.Release.Name }}-{{ . }}.{{ $peers }}
    {{- end }}
  certificate_file: /etc/domicile/${NODE}.pem
  key_file: /etc/domicile/${NODE}.key
  ca_file: /etc/domicile/ca.pem
{{- end }}

{{- define "domicile.config" -}}
{{- $own := include "domicile.ownConfig" . | fromYaml }}
{{- range keys $own }}
{{- if hasKey $.Values.config . }}{{ fail (printf "config.%s is set by the chart" .) }}{{ end }}
{{- end }}
{{- $_ := set $own "variables" (append (.Values.config.variables | default list) "NODE" | uniq) }}
{{- merge $own .Values.config | toYaml }}
{{- end }}
