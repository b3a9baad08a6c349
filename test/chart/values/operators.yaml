# The options that need cert-manager, the Prometheus Operator, or a program that has the keyring.
config:
  keyring_command: [/opt/kms/decrypt, keyring]
certManager: {enabled: true, clusterID: c1, issuerRef: {kind: Issuer, name: vault}}
monitoring: {serviceMonitor: true, rules: true, labels: {release: prometheus}}
networkPolicy: {opsFrom: []}
