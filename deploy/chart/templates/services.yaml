apiVersion: v1
kind: Service
metadata:
  {{- include "domicile.metadata" (list . "node") | nindent 2 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  selector:
    {{- include "domicile.labels" (list . "node") | nindent 4 }}
  ports:
    {{- if .Values.tlsSecret }}
    - {name: https, port: 443, targetPort: public}
    {{- else }}
    - {name: http, port: 80, targetPort: public}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "domicile.metadata" (list . "peers") | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must reach each other before they can become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "domicile.labels" (list . "node") | nindent 4 }}
  ports:
    - {name: peer, port: 7946, targetPort: peer}
    - {name: ops, port: 9080, targetPort: ops}
