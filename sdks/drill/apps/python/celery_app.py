"""The drill's worker on Celery. Its liveness probe reads the age of a file."""
import os
import threading
from pathlib import Path

from celery import Celery, signals
from configs import guardian, limits

app = Celery(broker=os.environ["BROKER"], backend=os.environ["BROKER"])


@app.task
@guardian.job()
def checkout() -> str:
    current = limits.get()
    if current.action == "hang":
        threading.Event().wait()
    return current.apply()


@signals.heartbeat_sent.connect
def show_life(**_: object) -> None:
    (Path.home() / "heartbeat").touch()
