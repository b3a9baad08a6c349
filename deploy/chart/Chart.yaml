apiVersion: v2
name: domicile
description: One region of Domicile
type: application
version: 0.44.0
appVersion: v0.44
# The StatefulSet's persistentVolumeClaimRetentionPolicy is unknown before 1.23.
kubeVersion: ">=1.23.0-0"
