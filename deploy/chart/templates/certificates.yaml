{{- if .Values.certManager.enabled }}
{{- $cluster := required "certManager.clusterID is required" .Values.certManager.clusterID }}
{{- $_ := required "certManager.issuerRef.name is required" .Values.certManager.issuerRef.name }}
{{- range until 7 }}
{{- $node := printf "%s-%d" $.Release.Name . }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "domicile.metadata" (list $ (printf "%d-peer" .)) | nindent 2 }}
spec:
  secretName: {{ $node }}-peer
  commonName: {{ $node }}
  uris: ["domicile://{{ $cluster }}/{{ $.Values.config.region }}/node/{{ $node }}"]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  # 90 days, renewed after 45: the alert fires when 30 are left.
  duration: 2160h
  renewBefore: 1080h
  issuerRef: {{ toJson $.Values.certManager.issuerRef }}
{{- end }}
{{- end }}
