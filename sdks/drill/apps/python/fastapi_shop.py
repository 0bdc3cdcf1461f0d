"""The shop on FastAPI. Its list of products fails for the users who get the flag."""
from collections.abc import Awaitable, Callable

import shop
from configs import guardian
from fastapi import FastAPI, Request, Response
from guardian_config import ASGIMiddleware
from guardian_config.flags import GuardianProvider
from openfeature import api
from openfeature.evaluation_context import EvaluationContext

api.set_provider_and_wait(GuardianProvider(guardian))
flags = api.get_client()
app = FastAPI()


@app.middleware("http")
async def turn_away(request: Request, call_next: Callable[[Request], Awaitable[Response]]) -> Response:
    if status := shop.status_before_router(request.url.path):
        return Response(status_code=status, headers=shop.headers(status, request.url.path))
    return await call_next(request)


def add_route(route: str) -> None:
    async def respond(request: Request) -> Response:
        user = request.headers.get("User", "")
        if route == "GET /products" and has_new_list(user):
            raise RuntimeError("the new list has no template")
        status = shop.handle(route, user)
        return Response(status_code=status, headers=shop.headers(status))

    method, path = route.split()
    app.add_api_route(path, respond, methods=[method])


def has_new_list(user: str) -> bool:
    return flags.get_boolean_value("checkout.new", False, EvaluationContext(user))


for each in shop.ROUTES:
    add_route(each)
# The last one is the outermost, so it sees what the others answer.
app.add_middleware(ASGIMiddleware, guardian=guardian)
