#!/usr/bin/env bash
# Lints and renders the variants of the chart, without a cluster.
set -euo pipefail
cd "$(dirname "$0")/values"
chart=../../../deploy/chart
export KUBECONFIG=/dev/null

fail() { echo "chart: $*" >&2; exit 1; }
run() { helm "$@" --kube-version 1.34.0 -f least.yaml 2>&1; }
render() { run template us $chart "$@"; }
has() { [[ $(render "${@:2}") == *"$1"* ]] || fail "${*:2} does not render: $1"; }
lacks() { said=$(render "${@:2}") && [[ $said != *"$1"* ]] || fail "${*:2} fails, or renders: $1"; }
refuses() { ! said=$(render --set "$2") && [[ $said == *"$1"* ]] || fail "$2 is not refused with: $1"; }
sized() { render --no-hooks -f "$1" --set replicas="$2" | grep -vx "  replicas: $2"; }

for values in *.yaml; do
  run lint --strict --quiet $chart -f "$values"
  said=$(render -f "$values") || fail "$said"
  for replicas in 0 5 7; do
    diff <(sized "$values" 3) <(sized "$values" $replicas) || fail "$values: scaling to $replicas changes more than the number of pods"
  done
done

# The packaged chart has the version of the build, and renders like its source.
packaged=$(mktemp -d)
archive=$(../../../deploy/package/chart.sh "$packaged")
run lint --strict --quiet "$archive"
[ "$archive" = "$packaged/domicile-$(helm show chart "$archive" | sed -n 's/^version: //p').tgz" ] || fail "$archive has another version"
diff <(render -f full.yaml) <(chart=$archive render -f full.yaml) || fail "the packaged chart differs from its source"
rm -r "$packaged"

has 'whenScaled: Retain, whenDeleted: Retain'
has '"uid": "domicile"' -f full.yaml
has 'alert: DomicileNoLeader' -f operators.yaml
has 'domicile://c1/us/node/us-6' -f operators.yaml
lacks keyring.json -f operators.yaml
lacks '[{port: 9080}]' -f operators.yaml
lacks NetworkPolicy --set networkPolicy.enabled=false

restoring=(--set replicas=0,restore.from=latest)

# Monitoring works under the Prometheus Operator.
has 'sourceLabels: [exported_endpoint]' -f operators.yaml
lacks 'targetLabel: domicile_cluster' -f operators.yaml
has 'targetLabel: domicile_cluster, replacement: "a"' -f operators.yaml --set monitoring.clusterName=a
has 'runbook_url: https://wiki.example/reference/alerts.md#' -f operators.yaml --set monitoring.manualURL=https://wiki.example/

# No pod has a fixed user on OpenShift.
lacks 65532 -f openshift.yaml "${restoring[@]}"

# Values reach the nodes. Jobs are not kept away from them, and labels that select cannot be replaced.
for wanted in podAntiAffinity '        team: identity' 'automountServiceAccountToken: true'; do
  has "$wanted" -f full.yaml -s templates/statefulset.yaml
done
lacks podAntiAffinity -f full.yaml "${restoring[@]}" -s templates/restore.yaml -s templates/check.yaml -s templates/scale.yaml
lacks ignored -f full.yaml

# A node follows its container's memory limit, unless the operator sets GOMEMLIMIT.
lacks GOMEMLIMIT
has GOMEMLIMIT --set 'extraEnv[0].name=GOMEMLIMIT,extraEnv[0].value=1GiB'

# After --reuse-values, the values that chart 0.1.0 lacked are missing. That changes nothing.
missing=$(printf '%s=null,' check restore affinity podLabels automountServiceAccountToken initContainers \
  podSecurityContext securityContext monitoring.clusterName monitoring.manualURL mirror)
diff <(render -f operators.yaml) <(render -f operators.yaml --set "${missing%,}") || fail "missing values differ from the defaults"

# Security contexts are merged over the defaults, also if Helm supplies none, as after --reuse-values from chart 0.1.0.
bare=$(mktemp -d)
trap 'rm -rf "$bare"' EXIT
cp -r $chart/. "$bare"
sed -i '/^podSecurityContext:/,/^$/d' "$bare/values.yaml"
for chart in "$bare" $chart; do
  has '{"fsGroup":65532,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":65532,"runAsNonRoot":true,"runAsUser":2000,"seccompProfile"' \
    --set podSecurityContext.runAsUser=2000
  has '{"allowPrivilegeEscalation":false,"capabilities":{"add":["NET_BIND_SERVICE"],"drop":["ALL"]},"readOnlyRootFilesystem":false}' \
    --set 'securityContext.capabilities.add={NET_BIND_SERVICE},securityContext.readOnlyRootFilesystem=false'
  has '"runAsUser":0,' --set podSecurityContext.runAsUser=0
  has '"runAsUser":65532,' --set podSecurityContext.runAsUser=null
  has '{"fsGroupChangePolicy":"OnRootMismatch","runAsNonRoot":true,"seccompProfile"' -f openshift.yaml
  lacks '"seccompProfile"' --set podSecurityContext.seccompProfile=
done

# The default check needs nothing that the same release may create.
for unwanted in us-keys us-tls serviceAccountName initContainers; do
  lacks "$unwanted" -f full.yaml -s templates/check.yaml
done
has '"optional":true' -s templates/check.yaml --set 'extraEnv[0].name=A,extraEnv[0].valueFrom.secretKeyRef.name=a'
lacks us-check --set check=none

# The mirror is off by default. It has one pod, which gets its own Secret and none of a node's files or credentials.
lacks mirror -f full.yaml
mirror=(-f full.yaml --set mirror.enabled=true -s templates/mirror.yaml)
for wanted in $'  replicas: 1\n' 'type: Recreate' '"--url=https://us.domicile.example"' 'name: "us-mirror"' 'defaultMode: 288' \
  'image: "registry.example/domicile:test"' '"runAsUser":2000' '"readOnlyRootFilesystem":true' nodeAffinity \
  'automountServiceAccountToken: false'; do
  has "$wanted" "${mirror[@]}"
done
for unwanted in us-keys us-tls serviceAccountName initContainers BRAND podAntiAffinity 'component: node'; do
  lacks "$unwanted" "${mirror[@]}"
done
for wanted in 'name: "app-database"' '"--url=https://us.internal.example"' domicile:older '- "domicile_us"' '"memory":"1Gi"'; do
  has "$wanted" "${mirror[@]}" -f mirror.yaml
done
has 'component: mirror' -f full.yaml -f mirror.yaml -s templates/policies.yaml
nodes=(-s templates/statefulset.yaml)
diff <(render "${nodes[@]}") <(render "${nodes[@]}" -f mirror.yaml) || fail "enabling the mirror restarts the nodes"
refuses replicas mirror.replicas=2

# A Secret that is mounted whole would give ca.key to the pods.
said=$(render -f full.yaml -f mirror.yaml --set check=files "${restoring[@]}")
[[ $(grep -c -- '- secret:' <<<"$said") == $(grep -A2 -- '- secret:' <<<"$said" | grep -c items:) ]] || fail "a Secret is mounted whole"

# A restore needs a stopped region, and never replaces the claim of a survivor.
lacks us-restore
has '"--backup=/mnt/us.backup"' --set replicas=0,restore.file=/mnt/us.backup
has '--from-data=/var/lib/domicile/data' --set replicas=0,restore.survivor=us-0
lacks 'kind: PersistentVolumeClaim' --set replicas=0,restore.survivor=us-0
has $'--unless-claims=data-us-1,data-us-2,data-us-3,data-us-4,data-us-5,data-us-6\n' --set replicas=0,restore.file=/mnt/us.backup
has $'--unless-claims=data-us-1,data-us-3,data-us-4,data-us-5,data-us-6\n' --set replicas=0,restore.survivor=us-2
has $'kind: ServiceAccount\n    name: "nodes"' "${restoring[@]}" --set serviceAccountName=nodes
has 'serviceAccountName: nodes' "${restoring[@]}" --set serviceAccountName=nodes -s templates/restore.yaml
refuses 'needs replicas: 0' restore.from=latest
refuses 'only one of' replicas=0,restore.from=latest,restore.survivor=us-1
refuses 'name of a pod' replicas=0,restore.survivor=data-us-1

# Later changes are discarded only on request, and the request cannot outlast its restore.
lacks --discard-later "${restoring[@]}"
has $'"--from=2027-01-05T10:00:00Z"\n            - --discard-later\n' --set replicas=0,restore.from=2027-01-05T10:00:00Z,restore.discardLater=true
refuses 'needs restore.from' restore.discardLater=true
refuses 'needs restore.from' replicas=0,restore.file=/mnt/us.backup,restore.discardLater=true
has $'- --yes\n            - --discard-later\n' --set replicas=0,restore.survivor=us-1,restore.discardLater=true

# A release without a decision on backups still renders, because it may be an existing region under Argo CD.
has 'allow_no_backup: true'
lacks 'allow_no_backup: true' --set config.allow_no_backup=null
lacks 'allow_no_backup: true' --set config.allow_no_backup=null --is-upgrade

# A misspelt key fails without a cluster.
refuses trusted_proxys 'config.trusted_proxys={10.0.0.0/8}'
refuses acces_key config.backup.s3.acces_key=a

refuses replicas replicas=2
refuses replicas replicas=9
refuses replicaCount replicaCount=5
refuses image image=
refuses 'must list config.region' config.region=eu
refuses 'config.peer is set by the chart' config.peer.bootstrap_expect=1
refuses 'clusterID is required' certManager.enabled=true
echo "the chart is good"
