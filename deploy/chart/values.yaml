# One release is one region; see docs/operate/kubernetes.md. The nodes are named after the release: us-0, us-1 and so on.

# Required: the image from `make image` in your registry, with a tag or a digest.
image: ""
imagePullSecrets: []

# 3, 5 or 7; 0 stops the region and keeps its data. Change it with helm, not with kubectl scale, which runs no hooks.
replicas: 3

# The configuration of the nodes (deploy/domicile.yaml has every key); region and regions are required. The chart sets the listeners,
# data_dir, peer and the paths of keys. ${NODE} is the pod's name. A change restarts the pods one at a time.
# A new region also needs backup.to, or allow_no_backup: true to run without backups.
config: {}

# What a hook validates with the new image before any pod changes. config: the configuration. files: also every file that it refers to,
# using a node's mounts, service account and init containers, which must all exist before the release. none: no hook.
check: config

# Set from, file or survivor, with replicas: 0, to restore the region. Follow the steps in docs/operate/restore-kubernetes.md.
restore:
  from: ""                          # a backup in config.backup.to: its name, a time, or latest
  file: ""                          # the path of a backup in extraVolumeMounts
  survivor: ""                      # the pod whose volume survived, such as us-1
  discardLater: false               # with survivor, or a name or time in from: give up the later changes that the backup location has

# Your Secret with ca.pem, keyring.json, operator-token, and NODE.pem and NODE.key of seven nodes. Default: RELEASE-keys.
keysSecret: ""

# Your Secret with the public certificate (tls.crt, tls.key). Without it the nodes serve plain HTTP, for an ingress that terminates TLS.
tlsSecret: ""

# Node certificates from cert-manager, instead of those in keysSecret.
certManager:
  enabled: false
  clusterID: ""                     # from ca.pem: domicile://CLUSTER-ID/REGION/ca
  issuerRef: {}                     # an issuer that signs with the region's CA outside of the cluster

service:
  type: ClusterIP
  externalTrafficPolicy: ""         # Local preserves client addresses with a LoadBalancer
  annotations: {}

# Each node's volume. Kubernetes does not let an upgrade change these. To change the size, see docs/operate/volumes.md.
storage:
  size: 20Gi
  className: ""

resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 4Gi}

# The topology key across which pods are spread evenly. In a cluster without zones, use kubernetes.io/hostname.
spreadOver: topology.kubernetes.io/zone
nodeSelector: {}
tolerations: []
affinity: {}                        # Jobs and the mirror get only its nodeAffinity
priorityClassName: ""
podLabels: {}
podAnnotations: {}
serviceAccountName: ""
automountServiceAccountToken: false # for a keyring_command that authenticates with it
initContainers: []                  # complete containers; they can mount extraVolumes

# The security contexts of all pods and of the chart's own containers. Your fields are merged over these. To remove a field, set it to "",
# not null: OpenShift, for example, assigns runAsUser, runAsGroup and fsGroup itself. Keys are readable only through fsGroup.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# For anything that config refers to: variables, an SMTP password, a logo, a directory for backups. Secrets need defaultMode: 0440.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# One pod that runs domicile mirror; see docs/apps/mirror.md. Enable it once the region is running, because it needs an API key.
mirror:
  enabled: false
  secret: ""                        # your Secret with postgres-url, mirror.key and, optionally, ca.pem. Default: RELEASE-mirror
  url: ""                           # default: the region's URL in config.regions
  image: ""                         # default: the nodes' image
  flags: []                         # such as [--schema, domicile_us]
  resources:
    requests: {cpu: 50m, memory: 128Mi}

networkPolicy:
  enabled: true
  publicFrom: []                    # peers allowed on the public port; empty allows all
  opsFrom:                          # peers allowed on the unauthenticated operations port; empty allows none
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

monitoring:
  serviceMonitor: false             # these two need the Prometheus Operator
  rules: false
  dashboard: false                  # a ConfigMap for Grafana's sidecar
  labels: {}                        # the labels that your Prometheus selects on
  clusterName: ""                   # names this cluster in alerts, instead of its ID
  manualURL: ""                     # where you publish the site from "domicile docs --out", for the alerts' runbook links
