# The options that need nothing but Kubernetes. make chart runs these.
tlsSecret: us-tls
imagePullSecrets: [{name: registry}]
config:
  variables: [BRAND]
  brand: {name: "${BRAND}", logo: /mnt/brand/logo.svg}
extraEnv: [{name: BRAND, value: Harbour Cloud}]
extraVolumes: [{name: brand, emptyDir: {}}]
extraVolumeMounts: [{name: brand, mountPath: /mnt/brand}]
initContainers:
  - name: logo
    image: registry.example/domicile:test
    command: [/bin/sh, -c, "echo '<svg xmlns=\"http://www.w3.org/2000/svg\"/>' >/mnt/brand/logo.svg"]
    volumeMounts: [{name: brand, mountPath: /mnt/brand}]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
podSecurityContext: {runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]}
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: domicile}}}
podLabels: {team: identity, app.kubernetes.io/component: ignored}
automountServiceAccountToken: true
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
