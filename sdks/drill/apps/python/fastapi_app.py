"""The drill's service on FastAPI."""
import asyncio

from configs import guardian, limits
from fastapi import FastAPI
from fastapi.responses import PlainTextResponse
from guardian_config import ASGIMiddleware

app = FastAPI(default_response_class=PlainTextResponse)
app.add_middleware(ASGIMiddleware, guardian=guardian)


@app.get("/")
async def checkout() -> str:
    current = limits.get()
    if current.action == "hang":
        await asyncio.sleep(3600)
    return current.apply()


@app.get("/healthz")
async def health() -> str:
    return "ok"
