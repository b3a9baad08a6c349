#!/bin/bash
# parts.sh PACKAGE BINARY VERSION OUT writes a binary's bill of materials to the directory OUT: sbom.cdx.json lists the components,
# licenses/ has their licenses and notices, and copyright is the index. It fails if a module has no accepted license.
# Run it where PACKAGE was built, with the same GOFLAGS and GOARCH.
set -euo pipefail
export LC_ALL=C
umask 022
package=$1 binary=$2 version=$3 out=$4
here=$(cd "$(dirname "$0")" && pwd)
go=${GO:-go}

# These licenses only require shipping their text and saying where the source is. Read any other license before you add it.
accepted='["Apache-2.0", "BSD-2-Clause", "BSD-3-Clause", "ISC", "MIT", "MPL-2.0"]'

release=v1.10.0
tools=$here/../../bin/cyclonedx-gomod-$release
[ -x "$tools/cyclonedx-gomod" ] ||
    GOBIN=$tools GOOS='' GOARCH='' "$go" install "github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@$release"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
goroot=$("$go" env GOROOT)

# The tool's warnings are shown only if it fails, because it always warns that it cannot download our own module.
PATH=$goroot/bin:$PATH "$tools/cyclonedx-gomod" bin -json -std -licenses -assert-licenses -noserial -notimestamp \
    -version "$version" -output "$work/found.json" "$binary" 2>"$work/stderr" || { cat "$work/stderr" >&2; exit 1; }

# The tool identifies licenses, but does not copy them. Third-party code inside a module has its license in a subdirectory, so search every
# directory from each linked package up to its module root.
"$go" list -deps -f "{{if .Standard}}std|$goroot|{{.Dir}}{{else if not .Module.Main}}{{.Module.Path}}|{{.Module.Dir}}|{{.Dir}}{{end}}" "$package" |
    while IFS='|' read -r module top dir; do
        while [[ $dir == "$top"* ]]; do
            echo "$module|$top|$dir"
            dir=${dir%/*}
        done
    done | sort -u >"$work/directories"
shopt -s extglob nocaseglob nullglob
while IFS='|' read -r module top dir; do
    for file in "$dir"/*@(licen[cs]e|copying|copyright|notice|patents|credits|authors)*; do
        [[ ! -f $file || $file == *.go ]] || install -D -m 644 "$file" "$out/licenses/$module${file#"$top"}"
    done
done <"$work/directories"
install -D -m 644 -t "$out/licenses/data" "$here"/data/*.txt

# Add the data sets inside modules, which the tool does not detect. Remove the tool's own hashes, which depend on the build machine.
(cd "$out/licenses" && find . -type f -exec sha256sum {} +) | sort |
    awk 'NR == FNR { ids[$1] = $2; next } $1 in ids { gsub(/^\.\/|\/[^\/]*$/, "", $2); printf "{\"%s\": \"%s\"}\n", $2, ids[$1] }' \
        "$here/corrections.txt" - >"$work/corrected"
jq --slurpfile data "$here/data/parts.json" --slurpfile corrected "$work/corrected" '
    ($corrected | add) as $ids
    | (.components[] | select($ids[.name])) |= (.licenses = [{license: {id: ($ids[.name] | split(",")[])}}])
    | .components += $data[0]
    | del(.metadata.tools[].hashes)' "$work/found.json" >"$out/sbom.cdx.json"

jq -r --argjson accepted "$accepted" '.components[] | select(.type == "library")
    | [.name] + ([.licenses[]?.license.id // "unknown"] - $accepted) | join(" ")' "$out/sbom.cdx.json" >"$work/modules"
while read -r module others; do
    texts=("$out/licenses/$module"/*@(licen[cs]e|copying)*)
    if [ ${#texts[@]} = 0 ]; then
        echo "parts: $module has no license file"
    elif [ -n "$others" ]; then
        echo "parts: $module has a license that is not accepted: $others"
    fi
done <"$work/modules" >"$work/refused"
[ ! -s "$work/refused" ] || { cat "$work/stderr" "$work/refused" >&2; exit 1; }

cat >"$out/copyright" <<TEXT
Domicile $version contains the following third-party software. "std" is Go's runtime and standard library.
Their licenses and notices are in licenses/. sbom.cdx.json lists them in the CycloneDX format.
To get the source of a module, run: go mod download -json MODULE@VERSION

TEXT
jq -r '.components[] | "\([.name, .version // empty] | join("@")): \([.licenses[].license.id] | join(", "))"' \
    "$out/sbom.cdx.json" >>"$out/copyright"
