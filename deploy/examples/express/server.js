// A small application with its own users table, whose users sign in through Domicile. The integration is in signin.js.
import express from "express";
import session from "express-session";
import { currentUser, signIn } from "./signin.js";

const escape = (text = "") => text.replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);

const page = ({ id, claims }) => `<p>User ${id}: ${escape(claims.email)}</p>
<p>Organization: ${escape(claims.organization.name)}</p>
<p>Roles: ${escape([claims.organization_role, ...(claims.organization_roles ?? [])].join(", "))}</p>
<ul>${claims.teams.map((team) => `<li>${escape(team.name)}: ${escape(team.role)}</li>`).join("")}</ul>
<form method="post" action="/logout"><button>Sign out</button></form>`;

const app = express();
app.use(session({ secret: process.env.APP_SECRET, resave: false, saveUninitialized: false, cookie: { sameSite: "lax", secure: "auto" } }));
app.use(signIn);
app.get("/", async (req, res) => {
  const user = await currentUser(req);
  const welcome = `${req.query.error ? "<p>Sign-in did not succeed.</p>" : ""}<a href="/login">Sign in</a>`;
  res.send(`<!doctype html><html lang="en"><title>Example</title>${user ? page(user) : welcome}</html>`);
});
app.listen(process.env.PORT ?? 3000, "127.0.0.1");
