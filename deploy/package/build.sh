#!/bin/bash
# Builds a Debian package and an archive with the binary, the systemd units, the node's user, the example configuration, the manual and the
# licenses. The output is reproducible for a given commit and Go release. `make deb` calls this script, and sets GOARCH, BIN and OUT.
set -euo pipefail
cd "$(dirname "$0")/../.."
. deploy/package/version.sh
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
umask 022

deploy/package/parts.sh ./cmd/domicile "$BIN" "v$release" "$stage/parts"

tree() {
    make --silent install-files BIN="$BIN" DESTDIR="$1" PREFIX="$2"
    cp -R "$stage/parts/." "$1$2/share/doc/domicile/"
}

# The archive is unpacked over a prefix: tar -xzf FILE --strip-components=1 -C /usr/local
archive=$OUT/$(archive_file "$GOARCH")
name=$(basename "$archive" .tar.gz)
tree "$stage/archive" /usr/local
mv "$stage/archive/usr/local" "$stage/$name"
pack -C "$stage" "$name" | gzip -n9 >"$archive" &
archiving=$!

deb=$stage/deb
tree "$deb" /usr
install -d "$deb/DEBIAN"
cp deploy/package/{postinst,prerm,postrm} "$deb/DEBIAN/"
chmod 755 "$deb"/DEBIAN/*
cat >"$deb/DEBIAN/control" <<CONTROL
Package: domicile
Version: $version
Architecture: $(debian_arch "$GOARCH")
Maintainer: Domicile <domicile@localhost>
Installed-Size: $(find "$deb/usr" -type f -printf '%s\n' | awk '{ sum += $1 } END { print int(sum / 1024) + 1 }')
Depends: adduser, ca-certificates
Section: net
Priority: optional
Description: directory sync (SCIM 2.0) and enterprise sign-in (OpenID Connect and SAML)
 One node of a hosting region, which is a Raft cluster that needs no external
 database. Installing does not start the node, which first needs its keys. See
 /usr/share/doc/domicile/docs/operate/install.md.
CONTROL
dpkg-deb --root-owner-group -Zgzip --build "$deb" "$OUT/$(deb_file "$GOARCH")" >/dev/null
wait "$archiving"
ls -1 "$archive" "$OUT/$(deb_file "$GOARCH")"
