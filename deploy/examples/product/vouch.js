import { vouchAPI } from "./domicile.js";

const { LOGIN_ORIGIN, SELF_SERVE_ID } = process.env;
const users = `/organizations/${SELF_SERVE_ID}/users`;

// An account gets a user in Domicile when it first needs one. A user may also be missing because somebody has removed them.
// Domicile then refuses the reference ID, and a login must never overrule that with confirm.
async function userOf({ id, email }) {
  const found = await vouchAPI("GET", `${users}?reference_id=${id}`);
  if (found.users[0]) return found.users[0];
  try {
    return await vouchAPI("POST", users, { email, reference_id: id, no_email: true });
  } catch (error) {
    if (error.field !== "confirm") throw error;
    throw Object.assign(new Error("Your access has been removed."), { status: 403, expose: true });
  }
}

// vouch returns the URL at which this browser gets a session in Domicile.
export async function vouch(req, account) {
  const proof = { challenge: req.query.challenge, auth_time: req.session.authTime, amr: ["pwd"] };
  const { url } = await vouchAPI("POST", `${users}/${(await userOf(account)).id}/vouch`, proof);
  req.session.vouched = true;
  return url;
}

// returnForSSO returns the URL at which Domicile continues the sign-in with the user's identity provider.
export function returnForSSO(req, email) {
  return `${LOGIN_ORIGIN}/login?${new URLSearchParams({ challenge: req.query.challenge, login_hint: email })}`;
}
