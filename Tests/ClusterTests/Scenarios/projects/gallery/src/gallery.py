"""Stores uploads, which nginx serves."""

import configparser
from pathlib import Path

from flask import Flask, request

app = Flask(__name__)
settings = configparser.ConfigParser()
settings.read_string(Path("settings.ini").read_text())


@app.get("/")
def index():
    return settings["site"]["title"]


@app.put("/pictures/<name>")
def upload(name):
    Path("uploads", name).write_bytes(request.get_data())
    return ""
