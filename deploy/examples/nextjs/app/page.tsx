import type { ReactNode } from "react";
import { auth, signIn, signOutEverywhere } from "../auth";

async function login(): Promise<void> {
  "use server";
  await signIn("domicile", { redirectTo: "/" });
}

async function logout(): Promise<void> {
  "use server";
  await signOutEverywhere();
}

export default async function Home(): Promise<ReactNode> {
  const session = await auth();
  if (!session) return <form action={login}><button>Sign in</button></form>;
  const { user, claims } = session;
  return (
    <>
      <p>User {user?.id}: {claims.email}</p>
      <p>Organization: {claims.organization.name}</p>
      <p>Roles: {[claims.organization_role, ...(claims.organization_roles ?? [])].join(", ")}</p>
      <ul>{claims.teams.map((team) => <li key={team.id}>{team.name}: {team.role}</li>)}</ul>
      <form action={logout}><button>Sign out</button></form>
    </>
  );
}
