# Simulates machines. Each host has its own network namespace, and a mount namespace in which /etc, /usr and /var are private copies.
# All hosts share a bridge and /mnt/backups. The scripts in bin stand in for the programs that need a real machine.

[ $$ = 1 ] || { echo "run test/install/check.sh instead" >&2; exit 1; }
mount -t tmpfs -o mode=755 world "$WORLD"
mkdir "$WORLD/backups"
mount -t tmpfs -o mode=755 backups "$WORLD/backups"
cp -R test/install/bin "$WORLD/bin"
cp "$DEB" "$WORLD/domicile.deb"
ip link add bridge0 type bridge
ip link set bridge0 up

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=us.example.com \
    -addext subjectAltName=DNS:us.example.com -keyout "$WORLD/public.key" -out "$WORLD/public.pem" 2>/dev/null
export SSL_CERT_FILE=$WORLD/public.pem CURL_CA_BUNDLE=$WORLD/public.pem
links=0

# prepare_mounts DIR runs in a host's new namespaces.
prepare_mounts() {
    for top in etc usr var; do
        mkdir "$1/$top" "$1/$top.work"
        mount -t overlay overlay -o "lowerdir=/$top,upperdir=$1/$top,workdir=$1/$top.work" "/$top"
    done
    mount -t tmpfs -o mode=755 run /run
    mount -t tmpfs -o mode=755 mnt /mnt
    mkdir -p /run/systemd/system /mnt/backups
    mount --bind "$WORLD/backups" /mnt/backups
    # A host starts without Domicile, even if this machine has it. The package's user remains even after a purge.
    rm -rf /etc/domicile /var/lib/domicile /usr{,/local}/bin/domicile /etc/systemd/system/domicile.*
    sed -i '/^domicile:/d' /etc/{passwd,group,shadow,gshadow}
    rm -f /etc/hosts /etc/resolv.conf
    printf '%s\n' "127.0.0.1 localhost" "10.0.0.11 us.example.com" "10.0.0.12 us-2.internal" >/etc/hosts
    echo "nameserver 127.0.0.1" >/etc/resolv.conf
    install "$WORLD"/bin/* /usr/bin/
    ip link set lo up
}

# boot ADDRESS... starts new hosts. The host 10.0.0.N also has the address fd00::N.
boot() {
    local address dir pid
    for address; do
        dir=$WORLD/hosts/$address
        mkdir -p "$dir/home"
        unshare --net --mount bash -euc "$(declare -f prepare_mounts)"'; prepare_mounts "$0"; echo $$ >"$0/pid"; exec sleep infinity' "$dir" &
        disown
        await "$address boots" test -s "$dir/pid"
        pid=$(<"$dir/pid")
        ip link add "host$((++links))" type veth peer name eth0 address "02:00:00:00:00:${address##*.}" netns "$pid"
        ip link set "host$links" master bridge0 up
        echo "host$links" >"$dir/link"
        on "$address" "ip address add $address/24 dev eth0 && ip address add fd00::${address##*.}/64 dev eth0 nodad && ip link set eth0 up"
    done
}

# on ADDRESS COMMAND runs a shell command in a host's home directory.
on() { "$WORLD/bin/ssh" "$@"; }

home() { echo "$WORLD/hosts/$1/home"; }

# give ADDRESS FILE... copies files from $WORLD to a host's home directory.
give() { (cd "$WORLD" && cp "${@:2}" "$(home "$1")"); }

# destroy ADDRESS... loses hosts with everything on them.
destroy() {
    local address
    for address; do
        on "$address" "systemctl kill domicile"
        ip link delete "$(<"$WORLD/hosts/$address/link")"
        kill -KILL "$(<"$WORLD/hosts/$address/pid")"
        rm -rf "$WORLD/hosts/$address"
    done
}

# lose_disk ADDRESS... crashes nodes, and empties their data directories.
lose_disk() { for address; do on "$address" "systemctl kill domicile && rm -r /var/lib/domicile"; done; }
