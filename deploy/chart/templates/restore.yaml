{{- $restore := .Values.restore | default dict }}
{{- $sources := compact (list $restore.from $restore.file $restore.survivor) }}
{{- /* Otherwise --reuse-values would carry this consent over to the next restore. */}}
{{- if and $restore.discardLater (not (or $restore.from $restore.survivor)) }}
{{- fail "restore.discardLater needs restore.from or restore.survivor; set it to false when you start the region" }}
{{- end }}
{{- if $sources }}
{{- if gt (len $sources) 1 }}{{ fail "set only one of restore.from, restore.file and restore.survivor" }}{{ end }}
{{- if .Values.replicas }}{{ fail "a restore needs replicas: 0; clear the values under restore when you start the region" }}{{ end }}
{{- $node := printf "%s-0" .Release.Name }}
{{- $others := list }}
{{- range untilStep 1 7 1 }}{{ $others = append $others (printf "%s-%d" $.Release.Name .) }}{{ end }}
{{- $copy := has ($restore.survivor | default "") $others }}
{{- if and $restore.survivor (not $copy) (ne $restore.survivor $node) }}
{{- fail (printf "restore.survivor must be the name of a pod, such as %s" $node) }}
{{- end }}
{{- $absent := list }}
{{- range without $others $restore.survivor }}{{ $absent = append $absent (printf "data-%s" .) }}{{ end }}
{{- /* This check fails early, before any pod stops. The Job checks again, because neither a rollback nor Argo CD runs a lookup. */}}
{{- range $absent }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace . }}
{{- fail (printf "the claim %s still exists, and its data could continue the old region beside the restored one" .) }}
{{- end }}
{{- end }}
{{- if and (ne ($restore.survivor | default "") $node) (not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s" $node))) }}
# The StatefulSet uses this claim when it starts the first pod.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $node }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "domicile.labels" (list . "node") | nindent 4 }}
  annotations:
    # The claim leaves the release after the restore, and then has the region's only data.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  {{- include "domicile.claim" . | nindent 2 }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "domicile.metadata" (list . "restore") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
    resourceNames: {{ toJson $absent }}
---
# The Job uses the nodes' service account, which may be needed to access the backup location or the keyring.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "domicile.metadata" (list . "restore") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-restore}
subjects:
  - kind: ServiceAccount
    name: {{ .Values.serviceAccountName | default "default" | quote }}
    namespace: {{ quote .Release.Namespace }}
---
# This Job is not a hook: Helm would wait for the claim first, and most claims are bound only when a pod uses them.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "domicile.metadata" (list . "restore") | nindent 2 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      {{- include "domicile.nodeMetadata" (list . "restore") | nindent 6 }}
    spec:
      {{- include "domicile.jobPod" . | nindent 6 }}
      {{- include "domicile.nodePod" . | fromYaml | merge (dict "automountServiceAccountToken" true) | toYaml | nindent 6 }}
      containers:
        - name: restore
          {{- include "domicile.container" . | nindent 10 }}
          command: [/usr/bin/domicile]
          args:
            - restore
            - --config=/etc/domicile/domicile.yaml
            - --unless-claims={{ join "," $absent }}
            {{- if $restore.survivor }}
            - --from-data={{ $copy | ternary "/var/lib/survivor" "/var/lib/domicile" }}/data
            - --yes
            {{- else }}
            - {{ printf "--%s=%s" (empty $restore.from | ternary "backup" "from") (first $sources) | quote }}
            {{- end }}
            {{- if $restore.discardLater }}
            - --discard-later
            {{- end }}
          env:
            - {name: NODE, value: {{ $node }}}
            {{- include "domicile.nodeEnv" . | nindent 12 }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "domicile.nodeMounts" . | nindent 12 }}
            {{- if $copy }}
            - {name: survivor, mountPath: /var/lib/survivor}
            {{- end }}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $node }}}}
        {{- if $copy }}
        - {name: survivor, persistentVolumeClaim: {claimName: data-{{ $restore.survivor }}}}
        {{- end }}
        {{- include "domicile.nodeVolumes" . | nindent 8 }}
{{- end }}
