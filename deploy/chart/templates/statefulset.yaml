{{- $labels := include "domicile.labels" (list . "node") | fromYaml | toJson }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "domicile.metadata" (list . "node") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-peers
  # The first pod cannot become ready until the others are running.
  podManagementPolicy: Parallel
  # Otherwise scaling to 0 would delete the region.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      {{- include "domicile.nodeMetadata" (list . "node") | nindent 6 }}
    spec:
      {{- include "domicile.pod" . | nindent 6 }}
      {{- include "domicile.nodePod" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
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
          command: [/usr/bin/domicile]
          args: [serve, --config, /etc/domicile/domicile.yaml]
          env:
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- include "domicile.nodeEnv" . | nindent 12 }}
          ports:
            - {name: public, containerPort: 8443}
            - {name: peer, containerPort: 7946}
            - {name: ops, containerPort: 9080}
          # The operations port opens after the data is loaded.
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
            {{- include "domicile.nodeMounts" . | nindent 12 }}
      volumes:
        {{- include "domicile.nodeVolumes" . | nindent 8 }}
  volumeClaimTemplates:
    # domicile member scale depends on this name.
    - metadata: {name: data}
      spec:
        {{- include "domicile.claim" . | nindent 8 }}
