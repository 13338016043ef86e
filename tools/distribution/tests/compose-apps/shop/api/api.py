import time

from flask import Flask, request

app = Flask(__name__)


@app.get("/")
def home():
    return f"First API at {request.host}"


@app.get("/metrics")
def metrics():
    return f"port {request.environ['SERVER_PORT']}"


@app.post("/orders")
def order():
    time.sleep(0.1)
    return request.get_data()
