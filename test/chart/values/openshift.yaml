# OpenShift assigns the user and the groups.
podSecurityContext: {runAsUser: "", runAsGroup: "", fsGroup: ""}
