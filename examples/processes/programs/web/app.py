"""A list of notes, which stands for your application."""

import os

import psycopg
from flask import Flask, request
from flask.typing import ResponseReturnValue

app = Flask(__name__)


def connect() -> psycopg.Connection:
    # If the database loses its power during a query, only a keepalive ends the wait. Linux sends the first after two hours.
    return psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=5, keepalives_idle=2, keepalives_interval=1)


with connect() as db:
    db.execute("create table if not exists notes (id serial primary key, text text not null)")


@app.post("/notes")
def add_note() -> ResponseReturnValue:
    with connect() as db:
        (number,) = db.execute("insert into notes (text) values (%s) returning id", [request.json["text"]]).fetchone()
    return {"id": number}, 201


@app.get("/notes/<int:number>")
def show_note(number: int) -> ResponseReturnValue:
    with connect() as db:
        row = db.execute("select text from notes where id = %s", [number]).fetchone()
    return {"text": row[0]} if row else ({}, 404)
