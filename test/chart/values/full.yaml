# The options that need nothing but Kubernetes. make chart runs these.
tlsSecret: us-tls
imagePullSecrets: [{name: registry}]
config:
  variables: [BRAND]
  brand: {name: "${BRAND}"}
extraEnv: [{name: BRAND, value: Harbour Cloud}]
extraVolumes: [{name: backups, emptyDir: {}}]
extraVolumeMounts: [{name: backups, mountPath: /mnt/backups}]
service: {type: NodePort, externalTrafficPolicy: Local, annotations: {team: identity}}
storage: {size: 1Gi, className: fast}
spreadOver: kubernetes.io/hostname
nodeSelector: {pool: identity}
tolerations: [{key: identity, operator: Exists}]
podAnnotations: {team: identity}
serviceAccountName: default
networkPolicy:
  publicFrom: [{podSelector: {matchLabels: {app: ingress}}}]
monitoring: {dashboard: true, labels: {release: prometheus}}
