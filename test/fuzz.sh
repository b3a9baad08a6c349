#!/usr/bin/env bash
# Runs the given fuzz command, up to three times if it fails only because its time is up. That failure is a race in Go 1.26
# (https://go.dev/issue/75804), and it would otherwise end most runs of all targets.
set -uo pipefail

output=$(mktemp)
trap 'rm -f "$output"' EXIT

for attempt in 1 2 3; do
    "$@" 2>&1 | tee "$output" && exit 0
    if ! grep -qx ' *context deadline exceeded' "$output" || grep -q 'Failing input\|seed corpus entry' "$output"; then
        break
    fi
    echo "Attempt $attempt of 3 ended with Go issue 75804."
done
exit 1
