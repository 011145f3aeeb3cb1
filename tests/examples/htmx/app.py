"""The backend of docs/guides/htmx.md.

It has no login, so every visitor can read and change the list. Add your application's session and CSRF checks to all
routes. The routes that write respond with 204, because the author's own tab also receives the event.
"""

import os
import sqlite3
import time
from contextlib import closing, contextmanager
from pathlib import Path
from urllib.parse import urlencode

import jwt
from flask import Flask, make_response, render_template, request

GATEWAY = os.environ.get("GATEWAY", "http://127.0.0.1:8080")  # As the browser reaches it.
SECRET = Path("jwt.key").read_text().strip()
TOKEN_SECONDS = 3600
app = Flask(__name__)


@contextmanager
def transaction(mode="IMMEDIATE"):
    with closing(sqlite3.connect("app.db")) as db, db:
        db.row_factory = sqlite3.Row
        db.execute("PRAGMA wal_autocheckpoint = 0")  # The gateway runs the checkpoints.
        db.execute(f"BEGIN {mode}")
        yield db


with transaction() as db:
    db.execute("CREATE TABLE IF NOT EXISTS task (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT, done INTEGER)")


def publish(db, html):
    db.execute("INSERT INTO streamld_publish (stream, payload, content_type) VALUES ('tasks', ?, 'text/html')", (html,))


@app.get("/", defaults={"template": "index.html"})
@app.get("/tasks", defaults={"template": "list.html"})
def show(template):
    with transaction("DEFERRED") as db:
        tasks = db.execute("SELECT id, title, done FROM task ORDER BY id").fetchall()
        stream = db.execute("SELECT head, epoch FROM streamld_stream WHERE name = 'tasks'").fetchone()
    cursor = {"after": stream["head"], "epoch": stream["epoch"]} if stream else {"after": 0}
    events_url = f"{GATEWAY}/streams/tasks/events?format=raw&{urlencode(cursor)}"
    response = make_response(render_template(template, tasks=tasks, events_url=events_url))

    claims = {"exp": int(time.time()) + TOKEN_SECONDS, "streamld": {"subscribe": ["tasks"]}}
    response.set_cookie("live", jwt.encode(claims, SECRET), httponly=True, samesite="Strict")
    return response


@app.post("/tasks")
def add():
    with transaction() as db:
        [task] = db.execute("INSERT INTO task (title) VALUES (?) RETURNING *", (request.form["title"],))
        publish(db, render_template("row.html", task=task))
    return "", 204


@app.post("/tasks/<int:task_id>/done")
def complete(task_id):
    with transaction() as db:
        for task in db.execute("UPDATE task SET done = 1 WHERE id = ? RETURNING *", (task_id,)).fetchall():
            publish(db, render_template("row.html", task=task, is_update=True))
    return "", 204


@app.delete("/tasks/<int:task_id>")
def delete(task_id):
    with transaction() as db:
        db.execute("DELETE FROM task WHERE id = ?", (task_id,))
        publish(db, f'<li id="task-{task_id}" hx-swap-oob="delete"></li>')
    return "", 204
