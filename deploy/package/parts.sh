#!/bin/bash
# parts.sh PACKAGE BINARY VERSION OUT writes what a binary is built from into the directory OUT: sbom.cdx.json lists the parts,
# licenses/ has their licences and notices, and copyright is the index. It fails for a module without an accepted licence.
# Run it where PACKAGE was built, with the same GOFLAGS and GOARCH.
set -euo pipefail
export LC_ALL=C
umask 022
package=$1 binary=$2 version=$3 out=$4
here=$(cd "$(dirname "$0")" && pwd)
go=${GO:-go}

# What these ask for is met by shipping their text and saying where the source is. Read another one before you add it.
accepted='["Apache-2.0", "BSD-2-Clause", "BSD-3-Clause", "ISC", "MIT", "MPL-2.0"]'

release=v1.10.0
tools=$here/../../bin/cyclonedx-gomod-$release
[ -x "$tools/cyclonedx-gomod" ] ||
    GOBIN=$tools GOOS='' GOARCH='' "$go" install "github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@$release"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
goroot=$("$go" env GOROOT)

# Its warnings are only shown if it fails: it always warns that it cannot download our own module.
PATH=$goroot/bin:$PATH "$tools/cyclonedx-gomod" bin -json -std -licenses -assert-licenses -noserial -notimestamp \
    -version "$version" -output "$work/found.json" "$binary" 2>"$work/said" || { cat "$work/said" >&2; exit 1; }

# The tool names licences, but copies none. Code that a module took from others has its licence further down, so every directory
# counts from a package that is built in up to its module.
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

# The tool does not know the data inside of modules. Its own hashes depend on the machine that builds.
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
        echo "parts: $module has no licence file"
    elif [ -n "$others" ]; then
        echo "parts: $module has a licence that is not accepted: $others"
    fi
done <"$work/modules" >"$work/refused"
[ ! -s "$work/refused" ] || { cat "$work/said" "$work/refused" >&2; exit 1; }

cat >"$out/copyright" <<TEXT
Domicile $version contains these works of others. "std" is Go's runtime and standard library.
Their licences and notices are in licenses/. sbom.cdx.json lists them in the CycloneDX format.
To get the source of a module, run: go mod download -json MODULE@VERSION

TEXT
jq -r '.components[] | "\([.name, .version // empty] | join("@")): \([.licenses[].license.id] | join(", "))"' \
    "$out/sbom.cdx.json" >>"$out/copyright"
