# OpenShift assigns the user and the groups.
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
