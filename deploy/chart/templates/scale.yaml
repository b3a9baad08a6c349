{{- /* The Job decides what to do when it runs, not when it is rendered, because a rollback runs the hook of an old revision. */}}
{{- define "domicile.scaleRBAC" -}}
{{ include "domicile.metadata" (list . "scale") }}
annotations:
  helm.sh/hook: pre-upgrade,pre-rollback
  helm.sh/hook-weight: "-1"
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "domicile.scaleRBAC" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "domicile.scaleRBAC" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
    resourceNames: [{{ quote .Release.Name }}]
  # The region's size is recorded on this claim.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, patch]
    resourceNames: [data-{{ .Release.Name }}-0]
  # The volumes of the first three nodes are never deleted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
    resourceNames:
      {{- range untilStep 3 7 1 }}
      - data-{{ $.Release.Name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "domicile.scaleRBAC" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-scale}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-scale, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "domicile.metadata" (list . "scale") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # The command retries by itself. The deadline is below Helm's five-minute timeout, so that no node is removed after Helm gives up.
  backoffLimit: 0
  activeDeadlineSeconds: 270
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "domicile.podLabels" (list . "scale") | nindent 8 }}
    spec:
      {{- include "domicile.jobPod" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-scale
      containers:
        - name: scale
          {{- include "domicile.container" . | nindent 10 }}
          command: [/usr/bin/domicile]
          args:
            - member
            - scale
            - {{ quote .Release.Name }}
            - {{ quote .Values.replicas }}
            - --token-file=/etc/domicile/operator-token
            - --url=http{{ if .Values.tlsSecret }}s{{ end }}://{{ .Release.Name }}.{{ .Release.Namespace }}.svc
          {{- if .Values.tlsSecret }}
            - --server-name={{ include "domicile.host" . }}
          env:
            # Trusts the nodes' own certificate, whoever issued it.
            - {name: SSL_CERT_FILE, value: /etc/domicile/public.pem}
          {{- end }}
          {{- include "domicile.hookResources" . | nindent 10 }}
          volumeMounts:
            - {name: etc, mountPath: /etc/domicile, readOnly: true}
      volumes:
        - name: etc
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: {{ include "domicile.keysSecret" . }}
                  items: [{key: operator-token, path: operator-token}]
              {{- with .Values.tlsSecret }}
              - secret:
                  name: {{ . }}
                  items: [{key: tls.crt, path: public.pem}]
              {{- end }}
