#!/bin/bash
# chart.sh OUT packages the Helm chart with the version of this build. Unlike helm package, it is reproducible.
set -euo pipefail
cd "$(dirname "$0")/../.."
. deploy/package/version.sh
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT

cp -R deploy/chart "$stage/domicile"
sed -i "s/^version: .*/version: $chart_version/; s/^appVersion: .*/appVersion: $image_tag/" "$stage/domicile/Chart.yaml"
pack --mode=u=rwX,go=rX -C "$stage" domicile | gzip -n9 >"$1/$chart_file"
echo "$1/$chart_file"
