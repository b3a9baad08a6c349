#!/bin/bash
# Runs the commands of the manual, and the installation mistakes that it describes, with the package from `make deb`. Each scenario runs in its
# own network, mount and process namespaces, so it reaches nothing else and leaves nothing behind. The arguments select scenarios.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" = 0 ] || { echo "install: this test creates users and namespaces, so it must run as root" >&2; exit 1; }
DEB=$PWD/bin/domicile.deb
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
chmod 755 "$dir"
[ $# -gt 0 ] || set -- manual one-node mistakes haproxy

declare -A running
for scenario; do
    mkdir "$dir/$scenario"
    env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin DEB="$DEB" WORLD="$dir/$scenario" timeout --signal=KILL 600 \
        unshare --net --mount --pid --fork --kill-child --mount-proc \
        bash -euo pipefail -c '. test/install/hosts.sh; . test/install/steps.sh; . "$0"; echo "passed in $SECONDS s"' "test/install/$scenario.sh" \
        >"$dir/$scenario.log" 2>&1 </dev/null &
    running[$scenario]=$!
done
status=0
for scenario; do
    if wait "${running[$scenario]}"; then
        [ -z "${VERBOSE:-}" ] || cat "$dir/$scenario.log"
        echo "install: $scenario $(tail -1 "$dir/$scenario.log")"
    else
        cat "$dir/$scenario.log"
        echo "install: $scenario FAILED"
        status=1
    fi
done
exit $status
