import createClient from "openapi-fetch";
import type { paths } from "./api.js";

const api = createClient<paths>({ baseUrl: process.env.REGION_URL, headers: { Authorization: `Bearer ${process.env.API_KEY}` } });
const [customer, subject] = process.argv.slice(2); // customer_id and subject of a row of your users table

const found = await api.GET("/api/v1/organizations", { params: { query: { reference_id: customer } } });
if (found.error) throw new Error(found.error.detail);
const id = found.data.organizations.find((o) => o.reference_id === customer)?.id;
if (!id) throw new Error(`no organization has the reference id ${customer}`);
const ended = await api.DELETE("/api/v1/organizations/{id}/users/{user}/sessions", { params: { path: { id, user: subject } } });
if (ended.error) throw new Error(ended.error.detail);
