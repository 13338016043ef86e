import os

from celery import Celery
from redis import Redis

store = Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)
app = Celery(broker=os.environ["REDIS_URL"])
app.conf.beat_schedule = {"tick": {"task": "tasks.tick", "schedule": 1}}


@app.task
def finish(job):
    store.rpush("jobs", job)


@app.task
def tick():
    store.publish("ticks", "tick")
