import { InvalidTokenError } from "@modelcontextprotocol/sdk/server/auth/errors.js";
import { requireBearerAuth } from "@modelcontextprotocol/sdk/server/auth/middleware/bearerAuth.js";

const { APP_ISSUER, API_CLIENT_ID, API_CLIENT_SECRET, MCP_URL } = process.env;
const metadataPath = `/.well-known/oauth-protected-resource${new URL(MCP_URL).pathname.replace(/\/$/, "")}`;

async function verifyAccessToken(token) {
  const body = new URLSearchParams({ token, client_id: API_CLIENT_ID, client_secret: API_CLIENT_SECRET });
  const response = await fetch(`${APP_ISSUER}/introspect`, { method: "POST", body, signal: AbortSignal.timeout(10_000) });
  if (!response.ok) throw new Error(`introspection failed with status ${response.status}`); // the token may still be valid
  const claims = await response.json();
  if (!claims.active) throw new InvalidTokenError("The token is not active");
  return { token, clientId: claims.client_id, scopes: claims.scope.split(" "), expiresAt: claims.exp, extra: claims };
}

export function protect(app, scopes) {
  app.get(metadataPath, (req, res) => res.json({ resource: MCP_URL, authorization_servers: [APP_ISSUER], scopes_supported: scopes }));
  const resourceMetadataUrl = new URL(metadataPath, MCP_URL).href;
  return requireBearerAuth({ verifier: { verifyAccessToken }, requiredScopes: scopes, resourceMetadataUrl });
}
