{{/* The labels of a component, given as (list $ "node"). They select, too, so they carry no version. */}}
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

{{/* The host name under which the world knows the region. */}}
{{- define "domicile.host" -}}
{{- range .Values.config.regions }}
{{- if eq .id $.Values.config.region }}{{ (urlParse .url).hostname }}{{ end }}
{{- end }}
{{- end }}

{{/* What the pods of nodes and of the hook have in common. */}}
{{- define "domicile.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "domicile.container" -}}
image: {{ .Values.image | quote }}
command: [/usr/bin/domicile]
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
