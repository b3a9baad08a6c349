import pg from "pg";

export const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
// An idle connection breaks when PostgreSQL restarts. The pool replaces it, but throws if there is no error listener.
db.on("error", (error) => console.error(error.message));
