import os
import time

from flask import Flask, request

from tasks import finish, store

app = Flask(__name__)


@app.get("/")
def home():
    return f"First {os.environ['TITLE']} at {request.host}"


@app.get("/next-tick")
def next_tick():
    with store.pubsub(ignore_subscribe_messages=True) as ticks:
        ticks.subscribe("ticks")
        return next(ticks.listen())["data"]


@app.get("/jobs")
def finished_jobs():
    return store.lrange("jobs", 0, -1)


@app.post("/jobs")
def add_job():
    time.sleep(0.1)
    return finish.delay(request.get_data(as_text=True)).id
