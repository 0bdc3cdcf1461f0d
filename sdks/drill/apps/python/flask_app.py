"""The drill's service on Flask."""
import threading

from configs import guardian, limits
from flask import Flask
from guardian_config import WSGIMiddleware

app = Flask(__name__)
app.wsgi_app = WSGIMiddleware(app.wsgi_app, guardian)


@app.get("/")
def checkout() -> str:
    current = limits.get()
    if current.action == "hang":
        threading.Event().wait()
    return current.apply()


@app.get("/healthz")
def health() -> str:
    return "ok"
