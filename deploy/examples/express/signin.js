import { Router } from "express";
import * as oidc from "openid-client";
import { db } from "./db.js";

const { APP_ISSUER, APP_CLIENT_ID, APP_CLIENT_SECRET, APP_URL } = process.env;
const execute = APP_ISSUER.startsWith("http:") ? [oidc.allowInsecureRequests] : []; // for domicile dev
const region = await oidc.discovery(new URL(APP_ISSUER), APP_CLIENT_ID, APP_CLIENT_SECRET, undefined, { execute });
export const signIn = Router();

signIn.get("/login", async (req, res) => {
  const code_challenge = await oidc.calculatePKCECodeChallenge((req.session.verifier = oidc.randomPKCECodeVerifier()));
  const query = { redirect_uri: `${APP_URL}/callback`, scope: "openid profile email", code_challenge, code_challenge_method: "S256" };
  res.redirect(oidc.buildAuthorizationUrl(region, query).href);
});

signIn.get("/callback", async (req, res) => {
  const tokens = await oidc.authorizationCodeGrant(region, new URL(req.url, APP_URL), { pkceCodeVerifier: req.session.verifier });
  await new Promise((done) => req.session.regenerate(done));
  req.session.tokens = tokens;
  res.redirect("/");
});
signIn.use("/callback", (e, req, res, next) => (e.error ? res.redirect(`/?error=${encodeURIComponent(e.error)}`) : next(e)));

signIn.post("/logout", (req, res) => {
  const query = { id_token_hint: req.session.tokens?.id_token ?? "", post_logout_redirect_uri: `${APP_URL}/` };
  req.session.destroy(() => res.redirect(oidc.buildEndSessionUrl(region, query).href));
});

export async function currentUser({ session: { tokens } }) {
  const ended = (e) => (e.error === "invalid_grant" ? null : Promise.reject(e));
  const claims = tokens && (await oidc.refreshTokenGrant(region, tokens.refresh_token).catch(ended))?.claims();
  return claims && { ...(await db.query("SELECT * FROM user_of($1)", [claims])).rows[0], claims };
}
