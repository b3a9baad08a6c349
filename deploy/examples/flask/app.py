"""A small application with its own users table, whose users sign in through Domicile. The integration is in signin.py."""

from os import environ

from flask import render_template

from core import app
from signin import current_user


@app.get("/")
def home() -> str:
    return render_template("home.html", user=current_user())


if __name__ == "__main__":
    app.run(port=int(environ.get("PORT", "3000")))
