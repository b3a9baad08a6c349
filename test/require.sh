#!/usr/bin/env bash
# Installs the named programs from Debian if they are missing. An ordinary user needs sudo for that. If they cannot be
# installed, it lists all of them and fails.
set -euo pipefail

# A program that is not in PATH may be where Debian puts it. The tests look there too.
is_installed() {
    case $1 in
    postgresql) command -v initdb || compgen -G '/usr/lib/postgresql/*/bin/initdb' ;;
    haproxy | pgbouncer | nginx) command -v "$1" || test -x "/usr/sbin/$1" ;;
    etcd-server) command -v etcd ;;
    iproute2) command -v ip ;;
    *) command -v "$1" ;;
    esac >/dev/null
}

# unpack PACKAGE PATH installs one program of a package, and its libraries. Installing the package itself would start a server.
unpack() (
    dir=$(mktemp -d)
    trap 'rm -rf "$dir"' EXIT
    chown _apt "$dir"
    cd "$dir"
    apt-get download -qq "$1"
    apt-get satisfy -y -qq --no-install-recommends "$(dpkg-deb -f "$1"_*.deb Depends | tr , '\n' | grep '^ *lib' | grep -v libjs- | paste -sd,)"
    dpkg-deb -x "$1"_*.deb files
    install "files$2" /usr/local/bin/
)

# By default, the package creates a database and starts a server. Tests start their own.
install_postgresql() (
    conf=/etc/postgresql-common/createcluster.d/domicile.conf
    trap 'rm -f "$conf"' EXIT
    mkdir -p "${conf%/*}"
    echo 'create_main_cluster = off' >"$conf"
    apt-get install -y -qq --no-install-recommends postgresql
)

install_program() {
    case $1 in
    postgresql) install_postgresql ;;
    haproxy | pgbouncer | nginx) unpack "$1" "/usr/sbin/$1" ;;
    promtool) # Debian 12 has it only in the package prometheus.
        if [ -n "$(apt-cache show promtool 2>/dev/null)" ]; then apt-get install -y -qq promtool; else unpack prometheus /usr/bin/promtool; fi ;;
    *) apt-get install -y -qq "$1" ;;
    esac
}

if [ "${1:-}" = --install ]; then
    export DEBIAN_FRONTEND=noninteractive
    apt-get update -qq
    for program in "${@:2}"; do install_program "$program"; done
    exit
fi

missing=()
for program in "$@"; do is_installed "$program" || missing+=("$program"); done
[ ${#missing[@]} -gt 0 ] || exit 0

give_up() {
    echo "These programs are missing, and $1: ${missing[*]}" >&2
    echo "Install them and try again, or run 'make check', which needs none of them." >&2
    exit 1
}

command -v apt-get >/dev/null || give_up "this machine has no apt-get"
sudo=()
if [ "$(id -u)" != 0 ]; then
    command -v sudo >/dev/null || give_up "installing them needs root or sudo"
    sudo=(sudo)
fi
echo "Installing from Debian${sudo:+, with sudo}: ${missing[*]}"
"${sudo[@]}" "$BASH" "$0" --install "${missing[@]}" || give_up "installing them failed"
