{{/* The labels of a component, given as (list $ "node"). They are also selectors, so they include no version. */}}
{{- define "domicile.labels" -}}
app.kubernetes.io/name: domicile
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* The metadata of an object that is named after its component. */}}
{{- define "domicile.metadata" -}}
{{- $release := (first .).Release -}}
name: {{ eq (last .) "node" | ternary $release.Name (printf "%s-%s" $release.Name (last .)) | quote }}
namespace: {{ $release.Namespace | quote }}
labels:
  {{- include "domicile.labels" . | nindent 2 }}
{{- end }}

{{- define "domicile.keysSecret" -}}
{{ .Values.keysSecret | default (printf "%s-keys" .Release.Name) }}
{{- end }}

{{/* The region's public host name. */}}
{{- define "domicile.host" -}}
{{- range .Values.config.regions }}
{{- if eq .id $.Values.config.region }}{{ (urlParse .url).hostname }}{{ end }}
{{- end }}
{{- end }}

{{/* The labels of a pod, given as (list $ COMPONENT). The chart's labels take precedence, because they are selectors. */}}
{{- define "domicile.podLabels" -}}
{{ merge (include "domicile.labels" . | fromYaml) ((first .).Values.podLabels | default dict) | toYaml }}
{{- end }}

{{- define "domicile.hookResources" -}}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 256Mi}
{{- end }}

{{/* A file of the chart, given as (list $ NAME). Helm would render a missing one as empty. */}}
{{- define "domicile.file" -}}
{{ (first .).Files.Get (last .) | required (printf "the chart lacks %s" (last .)) }}
{{- end }}
