"""Keeps notes in SQLite, and counts them in its own settings."""

import json
import sqlite3
from pathlib import Path

import library
from flask import Flask, render_template, request

app = Flask(__name__)
CONFIG = Path("config.json")


def query(statement, *values):
    with sqlite3.connect("instance/notes.db") as database:
        database.execute("create table if not exists notes (body)")
        return [body for (body,) in database.execute(statement, values)]


@app.get("/")
def index():
    return render_template("index.html", library=library.NAME)


@app.get("/notes")
def notes():
    return " ".join([*query("select body from notes"), str(json.loads(CONFIG.read_text())["count"])])


@app.put("/notes")
def add_note():
    query("insert into notes values (?)", request.get_data(as_text=True))
    CONFIG.write_text(json.dumps({"count": json.loads(CONFIG.read_text())["count"] + 1}))
    return ""
