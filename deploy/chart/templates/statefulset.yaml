{{- $labels := include "domicile.labels" (list . "node") | fromYaml | toJson }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "domicile.metadata" (list . "node") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-peers
  # The first pod is not ready before the others run.
  podManagementPolicy: Parallel
  # Otherwise scaling to 0 would delete the region.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
      annotations:
        {{- merge (dict "checksum/config" (include "domicile.config" . | sha256sum)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "domicile.pod" . | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - topologyKey: {{ .Values.spreadOver }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ $labels }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        - name: domicile
          {{- include "domicile.container" . | nindent 10 }}
          args: [serve, --config, /etc/domicile/domicile.yaml]
          env:
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: public, containerPort: 8443}
            - {name: peer, containerPort: 7946}
            - {name: ops, containerPort: 9080}
          # The operations port opens when the data is read.
          startupProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: etc, mountPath: /etc/domicile, readOnly: true}
            - {name: data, mountPath: /var/lib/domicile}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: etc
          projected:
            # 0440: a node refuses keys that everybody can read.
            defaultMode: 288
            sources:
              - configMap: {name: {{ .Release.Name }}-config}
              - secret:
                  name: {{ include "domicile.keysSecret" . }}
                  items:
                    - {key: ca.pem, path: ca.pem}
                    - {key: operator-token, path: operator-token}
                    {{- if not .Values.config.keyring_command }}
                    - {key: keyring.json, path: keyring.json}
                    {{- end }}
              # All seven, so that scaling changes no pod.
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
  volumeClaimTemplates:
    # domicile member scale knows this name.
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
