"""How each application is started. `scripts/sdk/LANGUAGE drill` builds the programs."""
from dataclasses import dataclass

from harness.driver import PROGRAMS


@dataclass(frozen=True)
class Framework:
    name: str
    language: str
    arguments: str = ""
    # The processes of one pod that do work.
    workers: int = 1
    recycles_workers: bool = False

    def build_command(self) -> tuple[str, ...]:
        return (f"scripts/sdk/{self.language}", "drill")

    def command(self, port: int = 0) -> list[str]:
        return [str(PROGRAMS / self.language / "drill"), *self.arguments.format(port=port).split()]


GUNICORN = "-m gunicorn flask_app:app --bind 127.0.0.1:{port}"
FLASK = Framework("flask", "python", f"{GUNICORN} --threads 8 --max-requests 200 --max-requests-jitter 100",
                  recycles_workers=True)
FASTAPI = Framework("fastapi", "python", "-m uvicorn fastapi_app:app --port {port} --no-access-log")
CELERY = Framework("celery", "python", "-m celery --app celery_app worker --queues q{port} --hostname w{port} "
                   "--concurrency 1 --max-tasks-per-child 100 --without-gossip --without-mingle", recycles_workers=True)
EXPRESS = Framework("express", "node", workers=2)
GO = Framework("go", "go")
SPRING = Framework("spring", "java")
AXUM = Framework("axum", "rust")
FRAMEWORKS = [GO, AXUM, CELERY, FLASK, FASTAPI, EXPRESS, SPRING]

SHORT_LIVED_FLASK = Framework("flask", "python", f"{GUNICORN} --max-requests 60", recycles_workers=True)
FASTAPI_SETTINGS = Framework("fastapi", "python", "-m uvicorn fastapi_settings:app --port {port} --no-access-log")
SCRIPT = Framework("script", "python", "-m script_app")
SHORT_JOB = Framework("job", "python", "-m short_job")

# The applications of the small fleets.
SHOP_UVICORN = "--port {port} --no-access-log --timeout-keep-alive 75"
SHOP_GUNICORN = "-m gunicorn flask_shop:app --bind 127.0.0.1:{port} --timeout 120"
FASTAPI_SHOP = Framework("small-fastapi", "python", f"-m uvicorn fastapi_shop:app {SHOP_UVICORN}")
FLASK_SHOP = Framework("small-flask", "python", f"{SHOP_GUNICORN} --threads 4 --keep-alive 75")
RECYCLED_FLASK_SHOP = Framework("small-recycled", "python", f"{SHOP_GUNICORN} --max-requests 60", recycles_workers=True)
DATASETTE = Framework("small-datasette", "python", f"-m uvicorn datasette_app:app {SHOP_UVICORN}")
GRPC = Framework("small-grpc", "python", "-m grpc_shop")
OUTAGE_SHOP = Framework("outage", "python",
                        "-m gunicorn outage_shop:app --bind 127.0.0.1:{port} --timeout 120 --threads 8 --keep-alive 75")
