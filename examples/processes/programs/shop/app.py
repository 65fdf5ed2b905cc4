"""A shop that has three of each item."""

import os

import psycopg
from flask import Flask
from flask.typing import ResponseReturnValue

app = Flask(__name__)
DATABASE = os.environ["DATABASE_URL"]


@app.post("/items/<int:item>/buyers/<int:buyer>")
def buy(item: int, buyer: int) -> ResponseReturnValue:
    with psycopg.connect(DATABASE) as db:
        if os.environ["LOCK"] == "yes":
            db.execute("select pg_advisory_xact_lock(%s)", [item])
        if db.execute("select count(*) from orders where item = %s", [item]).fetchone()[0] >= 3:
            return "sold out", 409
        db.execute("insert into orders (item, buyer) values (%s, %s)", [item, buyer])
    return {}


@app.get("/items/<int:item>/buyers")
def buyers(item: int) -> list[int]:
    with psycopg.connect(DATABASE) as db:
        return [buyer for (buyer,) in db.execute("select buyer from orders where item = %s order by id", [item])]
