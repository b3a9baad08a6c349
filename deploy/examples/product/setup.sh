#!/bin/bash
# Registers the product in a new `domicile dev`, and prints its settings: ./setup.sh >.env. Needs DOMICILE_DEV and jq.
set -euo pipefail
port=${PORT:-3000}
url=http://app.us.localhost:$port # on the same site as the console, so that a frame gets its cookies
mcp_url=http://localhost:$port/mcp

app=$(domicile app create --name "Example product" --refresh-tokens --redirect-uri "$url/callback" --post-logout-uri "$url/" -o json)
agents=$(domicile app create --name "MCP clients" --public --agent-grants --client-document https://agent.example/client.json -o json)
api=$(domicile api create --name Tools --identifier "$mcp_url" --scope tools --application "$(jq -r .id <<<"$agents")" -o json)
self_serve=$(domicile org create self-serve --name "Personal accounts" --long-grants-without-sync -o json)

api_key=$(domicile key create --name "Product settings" --right organizations:write --right keys:write --right sign-in:write \
  --right domains:write --right people:write --right teams:write --right owners:write -o json)
vouch_key=$(domicile key create --name "Product login" --organization self-serve --right vouching:write --right people:write -o json)
staff_key=$(domicile key create --name "Staff login" --right console-links:write --set support -o json)
domicile settings set --new-scim off --auto-activate --product-login-url "$url/login" --yes >/dev/null

cat <<END
PORT=$port
APP_URL=$url
APP_SECRET=$(node -p 'crypto.randomUUID()')
APP_ISSUER=$(jq -r '.regions[0].url' "$DOMICILE_DEV/dev.json")/oidc
LOGIN_ORIGIN=$(jq -r '.regions[0].login_url | rtrimstr("/login")' "$DOMICILE_DEV/dev.json")
APP_CLIENT_ID=$(jq -r .id <<<"$app")
APP_CLIENT_SECRET=$(jq -r .client_secret <<<"$app")
MCP_URL=$mcp_url
API_CLIENT_ID=$(jq -r .id <<<"$api")
API_CLIENT_SECRET=$(jq -r .client_secret <<<"$api")
SELF_SERVE_ID=$(jq -r .id <<<"$self_serve")
API_KEY=$(jq -r .key <<<"$api_key")
VOUCH_KEY=$(jq -r .key <<<"$vouch_key")
STAFF_KEY=$(jq -r .key <<<"$staff_key")
END
