#!/usr/bin/env bash
# Lints and renders the variants of the chart, without a cluster.
set -euo pipefail
cd "$(dirname "$0")/values"
chart=../../../deploy/chart
export KUBECONFIG=/dev/null

fail() { echo "chart: $*" >&2; exit 1; }
# Helm remarks on the links to the dashboard and the rules at every run.
run() { helm "$@" --kube-version 1.34.0 -f least.yaml 2>&1 | sed '/found symbolic link/d'; }
render() { run template us $chart "$@"; }
has() { [[ $(render "${@:2}") == *"$1"* ]] || fail "${*:2} does not render: $1"; }
lacks() { [[ $(render "${@:2}") != *"$1"* ]] || fail "${*:2} renders: $1"; }
refuses() { ! said=$(render --set "$2") && [[ $said == *"$1"* ]] || fail "$2 is not refused with: $1"; }
sized() { render --no-hooks -f "$1" --set replicas="$2" | grep -vx "  replicas: $2"; }

for values in *.yaml; do
  run lint --strict --quiet $chart -f "$values"
  said=$(render -f "$values") || fail "$said"
  for replicas in 0 5 7; do
    diff <(sized "$values" 3) <(sized "$values" $replicas) || fail "$values: scaling to $replicas changes more than the number of pods"
  done
done

has 'whenScaled: Retain, whenDeleted: Retain'
has '"uid": "domicile"' -f full.yaml
has 'alert: DomicileNoLeader' -f operators.yaml
has 'domicile://c1/us/node/us-6' -f operators.yaml
lacks keyring.json -f operators.yaml
lacks '[{port: 9080}]' -f operators.yaml
lacks NetworkPolicy --set networkPolicy.enabled=false

refuses replicas replicas=2
refuses replicas replicas=9
refuses replicaCount replicaCount=5
refuses image image=
refuses 'must list config.region' config.region=eu
refuses 'config.peer is set by the chart' config.peer.bootstrap_expect=1
refuses 'clusterID is required' certManager.enabled=true
echo "the chart is good"
