{{/*
Parts of pods. helm upgrade --reuse-values ignores this chart's values.yaml, so every value that an earlier chart lacked may be
missing. The security contexts repeat their defaults for that reason.
*/}}

{{/*
A security context, given as (list $ KEY DEFAULT). The values are merged over the default, and "" removes a field. A null cannot do
that: Helm often drops it, and then it looks like a value that is missing.
*/}}
{{- define "domicile.securityContext" -}}
{{- $context := last . | fromYaml }}
{{- range $key, $value := get (first .).Values (index . 1) | default dict }}
{{- if eq (toJson $value) `""` }}{{ $_ := unset $context $key }}
{{- else if kindIs "map" $value }}{{ $_ := mergeOverwrite (get $context $key | default dict) $value | set $context $key }}
{{- else if not (kindIs "invalid" $value) }}{{ $_ := set $context $key $value }}
{{- end }}
{{- end -}}
securityContext: {{ toJson $context }}
{{- end }}

{{/* Fields shared by all pods. */}}
{{- define "domicile.pod" -}}
enableServiceLinks: false
{{ include "domicile.securityContext" (list . "podSecurityContext" `{
  runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch,
  seccompProfile: {type: RuntimeDefault}}`) }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Fields shared by all containers. */}}
{{- define "domicile.container" -}}
image: {{ .Values.image | quote }}
terminationMessagePolicy: FallbackToLogsOnError
{{ include "domicile.securityContext" (list . "securityContext" `{
  allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}`) }}
{{- end }}

{{/* The affinity of Jobs and the mirror. It ignores other pods: a rule that keeps nodes apart could leave no machine free. */}}
{{- define "domicile.nodeAffinity" -}}
{{- with get (.Values.affinity | default dict) "nodeAffinity" -}}
affinity: {nodeAffinity: {{ toJson . }}}
{{- end }}
{{- end }}

{{/* The pod of a Job. */}}
{{- define "domicile.jobPod" -}}
{{ include "domicile.pod" . }}
restartPolicy: Never
{{ include "domicile.nodeAffinity" . }}
{{- end }}

{{/*
The remaining parts are for pods that read a node's configuration and files.

The configuration is an annotation of the pod, given as (list $ COMPONENT). A ConfigMap would also change under the pods that an
upgrade has not reached, and they would load it when their container restarts.
*/}}
{{- define "domicile.nodeMetadata" -}}
{{- $root := first . -}}
labels:
  {{- include "domicile.podLabels" . | nindent 2 }}
annotations:
  {{- merge (dict "domicile/config" (include "domicile.config" $root)) $root.Values.podAnnotations | toYaml | nindent 2 }}
{{- end }}

{{- define "domicile.configFile" -}}
downwardAPI:
  items: [{path: domicile.yaml, fieldRef: {fieldPath: "metadata.annotations['domicile/config']"}}]
{{- end }}

{{- define "domicile.nodePod" -}}
automountServiceAccountToken: {{ .Values.automountServiceAccountToken | default false }}
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.initContainers }}
initContainers: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The environment variables that follow NODE. */}}
{{- define "domicile.nodeEnv" -}}
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "domicile.nodeMounts" -}}
- {name: etc, mountPath: /etc/domicile, readOnly: true}
- {name: data, mountPath: /var/lib/domicile}
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* All volumes but data. Secrets are projected key by key, so that no pod ever gets ca.key. */}}
{{- define "domicile.nodeVolumes" -}}
- name: etc
  projected:
    # 0440: a node rejects world-readable key files.
    defaultMode: 288
    sources:
      - {{ include "domicile.configFile" . | indent 8 | trim }}
      - secret:
          name: {{ include "domicile.keysSecret" . }}
          items:
            - {key: ca.pem, path: ca.pem}
            - {key: operator-token, path: operator-token}
            {{- if not .Values.config.keyring_command }}
            - {key: keyring.json, path: keyring.json}
            {{- end }}
      # The certificates of all seven possible nodes are mounted, so that scaling changes no pod.
      {{- range until 7 }}
      {{- $node := printf "%s-%d" $.Release.Name . }}
      - secret:
          {{- if $.Values.certManager.enabled }}
          name: {{ $node }}-peer
          items: [{key: tls.crt, path: {{ $node }}.pem}, {key: tls.key, path: {{ $node }}.key}]
          {{- else }}
          name: {{ include "domicile.keysSecret" $ }}
          items: [{key: {{ $node }}.pem, path: {{ $node }}.pem}, {key: {{ $node }}.key, path: {{ $node }}.key}]
          {{- end }}
      {{- end }}
      {{- with .Values.tlsSecret }}
      - secret:
          name: {{ . }}
          items: [{key: tls.crt, path: public.pem}, {key: tls.key, path: public.key}]
      {{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "domicile.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .Values.storage.size }}}
{{- end }}
