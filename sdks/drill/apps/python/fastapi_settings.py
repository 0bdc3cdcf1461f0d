"""A service on FastAPI that reads the address of its warehouse through pydantic-settings, and connects at its start."""
import asyncio
import contextlib
import os
from collections.abc import AsyncIterator

from fastapi import FastAPI
from fastapi.responses import PlainTextResponse
from guardian_config import ASGIMiddleware, open_guardian
from guardian_config.pydantic_settings import GuardianSettingsSource
from pydantic import BaseModel
from pydantic_settings import BaseSettings, PydanticBaseSettingsSource

guardian = open_guardian(service=os.environ["SERVICE"], prefixes="checkout.")


class Address(BaseModel):
    host: str
    port: int


class Settings(BaseSettings):
    warehouse: Address

    @classmethod
    def settings_customise_sources(cls, settings_cls: type[BaseSettings], *_: object,
                                   **__: object) -> tuple[PydanticBaseSettingsSource, ...]:
        return (GuardianSettingsSource(settings_cls, guardian, "checkout.warehouse"),)


@contextlib.asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    address = Settings().warehouse
    reader, writer = await asyncio.open_connection(address.host, address.port)
    with contextlib.closing(writer):
        app.state.warehouse = (await reader.read()).decode()
    yield


app = FastAPI(default_response_class=PlainTextResponse, lifespan=lifespan)
app.add_middleware(ASGIMiddleware, guardian=guardian)


@app.get("/warehouse")
async def warehouse() -> str:
    return str(app.state.warehouse)


@app.get("/healthz")
async def health() -> str:
    return "ok"
