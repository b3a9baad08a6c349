#!/bin/bash
# checksums.sh OUT GOARCH... writes SHA256SUMS for the files of this build. It ignores those that earlier builds left in OUT.
set -euo pipefail
cd "$(dirname "$0")/../.."
. deploy/package/version.sh

files=("$chart_file" domicile.deb)
for arch in "${@:2}"; do files+=("$(deb_file "$arch")" "$(archive_file "$arch")" "$(image_file "$arch")"); done
(cd "$1" && sha256sum "${files[@]}" >SHA256SUMS)
echo "$1/SHA256SUMS"
