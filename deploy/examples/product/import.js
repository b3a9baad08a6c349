// Copies a customer's workspaces and members to its organization. Every step can be repeated after a failure.
import { query } from "./db.js";
import { api, existing } from "./domicile.js";

export async function importCustomer(customer, organization) {
  const path = `/organizations/${organization.id}`;
  const teamIDs = new Map();
  for (const w of await query("SELECT w.*, r.name AS role FROM workspaces w, roles r WHERE customer_id = $1", customer.id)) {
    const reference_id = `${w.id}/${w.role}`;
    // The name has the workspace's ID, so that two workspaces with one name never share a team.
    const { id } = await api("POST", `${path}/teams`, { name: `${w.name} (${w.id}): ${w.role}` }).catch(existing("team_name_taken"));
    await api("PUT", `${path}/reference-ids`, { teams: [{ id, reference_id }] });
    teamIDs.set(reference_id, id);
  }
  const members = `SELECT a.id, a.email, array_remove(array_agg(m.workspace_id || '/' || m.role), NULL) AS teams FROM accounts a
    LEFT JOIN memberships m ON m.account_id = a.id AND m.workspace_id IN (SELECT id FROM workspaces WHERE customer_id = $1)
    WHERE m.role IS NOT NULL OR a.id = $2 GROUP BY a.id`;
  for (const account of await query(members, customer.id, customer.owner_id)) {
    const id = await invite(path, account);
    if (!id) continue;
    await api("PUT", `${path}/reference-ids`, { users: [{ id, reference_id: account.id }] });
    for (const team of account.teams) await api("PUT", `${path}/teams/${teamIDs.get(team)}/members/${id}`, {});
    if (account.id === customer.owner_id) await api("PUT", `${path}/users/${id}/roles/owner`, {});
  }
  await query("UPDATE customers SET imported = true WHERE id = $1", customer.id);
}

// invite returns the ID of an account's user. It returns nothing if the customer has removed that user, who must stay out.
async function invite(path, account) {
  const invitation = { email: account.email, reference_id: account.id, no_email: true };
  try {
    const user = await api("POST", `${path}/users`, invitation).catch(existing("email_taken", "user_reference_id_taken"));
    return user.id;
  } catch (error) {
    if (error.field !== "confirm") throw error;
  }
}
