# Scheduled backups on a volume that all pods share. make chart restores from it.
config:
  backup: {to: /mnt/backups}
extraVolumes: [{name: backups, persistentVolumeClaim: {claimName: backups}}]
extraVolumeMounts: [{name: backups, mountPath: /mnt/backups}]
