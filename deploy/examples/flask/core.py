"""The application and its database."""

from os import environ
from typing import Any

import psycopg
from flask import Flask
from psycopg.rows import dict_row

URL = environ["APP_URL"]

app = Flask(__name__)
app.config.update(SECRET_KEY=environ["APP_SECRET"], SESSION_COOKIE_SAMESITE="Lax", SESSION_COOKIE_SECURE=URL.startswith("https:"))


def query_row(statement: str, *parameters: Any) -> dict[str, Any]:
    with psycopg.connect(environ["DATABASE_URL"], row_factory=dict_row) as db:
        [row] = db.execute(statement, parameters)
    return row
