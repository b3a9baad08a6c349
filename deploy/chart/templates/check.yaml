{{- $check := .Values.check | default "config" }}
{{- if ne $check "none" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "domicile.metadata" (list . "check") | nindent 2 }}
  annotations:
    # This hook runs before the one that removes nodes, and never blocks a rollback.
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 270
  ttlSecondsAfterFinished: 86400
  template:
    {{- if eq $check "files" }}
    metadata:
      {{- include "domicile.nodeMetadata" (list . "check") | nindent 6 }}
    spec:
      {{- include "domicile.jobPod" . | nindent 6 }}
      {{- include "domicile.nodePod" . | nindent 6 }}
      containers:
        - name: check
          {{- include "domicile.container" . | nindent 10 }}
          command: [/usr/bin/domicile]
          args: [serve, --check, --config, /etc/domicile/domicile.yaml]
          env:
            - {name: NODE, value: {{ .Release.Name }}-0}
            {{- include "domicile.nodeEnv" . | nindent 12 }}
          {{- include "domicile.hookResources" . | nindent 10 }}
          volumeMounts:
            {{- include "domicile.nodeMounts" . | nindent 12 }}
      volumes:
        - {name: data, emptyDir: {}}
        {{- include "domicile.nodeVolumes" . | nindent 8 }}
    {{- else }}
    {{- /* This pod depends on nothing that the same release or sync may create, and has no annotation that injects a sidecar. */}}
    metadata:
      labels:
        {{- include "domicile.podLabels" (list . "check") | nindent 8 }}
      annotations:
        domicile/config: {{ include "domicile.config" . | toJson }}
    spec:
      {{- include "domicile.jobPod" . | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: check
          {{- include "domicile.container" . | nindent 10 }}
          command: [/usr/bin/domicile, serve, --check-config, --config, /etc/domicile/domicile.yaml]
          env:
            - {name: NODE, value: {{ .Release.Name }}-0}
            {{- range deepCopy (.Values.extraEnv | default list) }}
            {{- range pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end }}
            - {{ toJson . }}
            {{- end }}
          {{- include "domicile.hookResources" . | nindent 10 }}
          volumeMounts:
            - {name: etc, mountPath: /etc/domicile, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: etc
          projected:
            sources:
              - {{ include "domicile.configFile" . | indent 16 | trim }}
    {{- end }}
{{- end }}
