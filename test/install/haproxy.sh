# Runs deploy/examples/haproxy.cfg in front of three nodes, as docs/operate/load-balancer.md describes.

guides+=("$PWD/docs/operate/load-balancer.md")
workstation=$operator proxy=10.0.0.20
boot $workstation $proxy 10.0.0.11 10.0.0.12 10.0.0.13
give $workstation domicile.deb
give $proxy public.pem public.key
cp deploy/examples/haproxy.cfg "$(home $proxy)"
run "sed -i 's/.* us.example.com/$proxy us.example.com/' /etc/hosts; sudo apt install ./domicile.deb"
follow HAProxy 1
run 'for n in 1 2 3; do scp domicile.deb us/us-$n.bundle 10.0.0.1$n:; ssh 10.0.0.1$n "sudo apt install ./domicile.deb && sudo domicile setup us-$n.bundle"; done'
run "domicile region create --dir us"

# Debian's package would create the user and the directory, and its unit would start the program.
operator=$proxy
run "id haproxy || useradd --system --user-group haproxy; mkdir -p /etc/haproxy"
follow HAProxy 2
run "haproxy -D -f /etc/haproxy/haproxy.cfg >journal 2>&1"
operator=$workstation
await "the proxy reaches the nodes" has_voters 3
follow "Create the first organization"

# The nodes see the client's address, whatever the client claims.
run 'TOKEN=$(domicile token create acme | awk "\$1 == \"token\" {print \$2}")
    curl -sf "$SCIM/Users" -H "Authorization: Bearer $TOKEN" -H "X-Forwarded-For: 10.0.0.99"'
shows_addresses() { try "domicile token list acme -o json | jq -e '[.. | .last_ip? // empty] == [\"$workstation\", \"$workstation\"]'"; }
await "both tokens show the client's address" shows_addresses

# No write fails while each node restarts.
run 'create() { curl -sS --fail-with-body "$SCIM/Users" -H "Authorization: Bearer $TOKEN" -H "Content-Type: application/scim+json" -o response \
        -d "{\"schemas\":[\"urn:ietf:params:scim:schemas:core:2.0:User\"],\"userName\":\"user$1@acme.example\"}" || { cat response; false; }; }
    for n in 1 2 3; do
        ssh 10.0.0.1$n "sudo systemctl restart domicile"
        timeout 60 sh -c "until curl -sf http://10.0.0.1$n:9080/readyz; do sleep 0.2; done"
        sleep 3
    done & restarting=$!
    for ((users = 0; users < 2000; users++)); do kill -0 $restarting 2>/dev/null || break; create $users; sleep 0.1; done
    wait $restarting
    echo "$users writes"
    test $users -ge 10'

# The proxy avoids a node that has crashed.
on 10.0.0.11 "systemctl kill domicile"
await "the other nodes serve every request" try 'for n in 1 2 3 4 5 6; do domicile org get acme >/dev/null; done'
