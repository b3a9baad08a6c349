import { decodeJwt } from "jose";
import NextAuth from "next-auth";
import { redirect } from "next/navigation";
import { db } from "./db";

const { APP_ISSUER: issuer, APP_CLIENT_ID: clientId, APP_CLIENT_SECRET: clientSecret, APP_URL } = process.env;

export const { handlers, auth, signIn, signOut } = NextAuth({
  providers: [{ id: "domicile", name: "Domicile", type: "oidc", issuer, clientId, clientSecret }],
  pages: { signIn: "/", error: "/" }, // a failed sign-in ends at /?error=…
  callbacks: {
    // Runs for each auth(). null signs the person out.
    async jwt({ token: { refresh_token }, account }) {
      if (account) return { refresh_token: account.refresh_token!, id_token: account.id_token! };
      const body = new URLSearchParams({ grant_type: "refresh_token", refresh_token, client_id: clientId, client_secret: clientSecret });
      const { id_token } = await (await fetch(`${issuer}/token`, { method: "POST", body })).json();
      return id_token ? { refresh_token, id_token } : null;
    },
    async session({ session: { expires }, token: { id_token } }) {
      const claims = decodeJwt(id_token);
      const { rows } = await db.query("SELECT * FROM user_of($1)", [claims]);
      return { expires, id_token, claims, user: rows[0] };
    },
  },
});

export async function signOutEverywhere(): Promise<never> {
  const query = { id_token_hint: (await auth())?.id_token ?? "", client_id: clientId, post_logout_redirect_uri: `${APP_URL}/` };
  await signOut({ redirect: false });
  const { end_session_endpoint } = await (await fetch(`${issuer}/.well-known/openid-configuration`)).json();
  redirect(`${end_session_endpoint}?${new URLSearchParams(query)}`);
}
