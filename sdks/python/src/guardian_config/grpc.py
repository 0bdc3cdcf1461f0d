"""Interceptors that count the calls of a grpcio server like requests, by their method and status."""

import contextlib
import functools
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any

import grpc

from ._client import Guardian
from ._grpc_status import (
    CANCELLED,
    DEADLINE_EXCEEDED,
    HTTP_STATUSES,
    OK,
    UNIMPLEMENTED,
    UNKNOWN,
    begin_grpc,
    end_grpc,
)
from ._route_call import RouteCall, current_call, iterate_within

__all__ = ["AsyncGuardianInterceptor", "GuardianInterceptor"]

#: It covers the race between the server's timer and a caller that gives up at its deadline.
_DEADLINE_MARGIN_SECONDS = 0.02


class GuardianInterceptor(grpc.ServerInterceptor):  # type: ignore[misc]
    """For `grpc.server`. Put it first, so that it sees what other interceptors refuse.

    `UNKNOWN`, `DEADLINE_EXCEEDED`, `INTERNAL`, `UNAVAILABLE` and `DATA_LOSS` are failures. A call without streams is
    slow after `slow_after` seconds. Calls of the health service are probes.
    """

    def __init__(self, guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self._method = functools.partial(_Method, guardian, slow_after)
        guardian._source.work.is_used = True

    def intercept_service(self, continuation: Callable[[Any], Any], handler_call_details: Any) -> Any:
        method = self._method(handler_call_details.method)
        try:
            handler = continuation(handler_call_details)
        except Exception:
            method.count_refusal(UNKNOWN)
            raise
        return method.wrap(handler)


class AsyncGuardianInterceptor(grpc.aio.ServerInterceptor):  # type: ignore[misc]
    """For `grpc.aio.server`, like `GuardianInterceptor`."""

    def __init__(self, guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self._method = functools.partial(_Method, guardian, slow_after)
        guardian._source.work.is_used = True

    async def intercept_service(self, continuation: Callable[[Any], Awaitable[Any]], handler_call_details: Any) -> Any:
        method = self._method(handler_call_details.method)
        try:
            handler = await continuation(handler_call_details)
        except Exception:
            method.count_refusal(UNKNOWN)
            raise
        return method.wrap(handler)


class _Method:
    """Counts one call. That begins with the handler, because grpcio may drop a call before without notice."""

    def __init__(self, guardian: Guardian, slow_after: float, path: str) -> None:
        self._begin = functools.partial(begin_grpc, guardian._source, path, slow_after)
        self._is_stream = False

    def count_refusal(self, code: int) -> None:
        end_grpc(self._begin(), code, is_earned=False)

    def wrap(self, handler: Any) -> Any:
        if handler is None:
            self.count_refusal(UNIMPLEMENTED)
            return None

        shape = "_".join(
            "stream" if streams else "unary" for streams in (handler.request_streaming, handler.response_streaming)
        )
        behavior = getattr(handler, shape)
        if getattr(behavior, "experimental_non_blocking", False):  # It returns long before the call ends.
            return handler
        self._is_stream = shape != "unary_unary"
        counted = functools.update_wrapper(self._counted(behavior, handler.response_streaming), behavior)
        create = getattr(grpc, f"{shape}_rpc_method_handler")
        return create(counted, handler.request_deserializer, handler.response_serializer)

    def _counted(self, behavior: Callable[..., Any], streams_responses: bool) -> Callable[..., Any]:
        """Return a function of the same sort, by which grpc.aio decides how to call it."""

        def plain(request: Any, context: Any) -> Any:
            context = _with_code(context)
            with self._counting(context) as call, _within(call):
                return behavior(request, context)

        def generator(request: Any, context: Any) -> Iterator[Any]:
            context = _with_code(context)
            with self._counting(context) as call:
                with _within(call):
                    responses = behavior(request, context)
                yield from iterate_within(call, responses)

        async def coroutine(request: Any, context: Any) -> Any:
            with self._counting(context) as call, _within(call):
                return await behavior(request, context)

        async def async_generator(request: Any, context: Any) -> AsyncIterator[Any]:
            with self._counting(context) as call, _within(call):
                async for response in behavior(request, context):
                    yield response

        if inspect.isasyncgenfunction(behavior):
            return async_generator
        if inspect.iscoroutinefunction(behavior):
            return coroutine
        return generator if streams_responses else plain

    @contextlib.contextmanager
    def _counting(self, context: Any) -> Iterator[RouteCall]:
        work = self._begin()
        if self._is_stream:
            work.respond(200)

        default = CANCELLED
        try:
            yield work.call
            default = OK
        except Exception:
            default = UNKNOWN
            raise
        finally:
            code = self._final_code(context, default)
            # Another interceptor may refuse a caller before anything has checked that the method exists.
            is_refusal = code != CANCELLED and HTTP_STATUSES.get(code) not in (200, 500)
            end_grpc(work, code, is_earned=not is_refusal)

    def _final_code(self, context: Any, default: int) -> int:
        # A deadline is the usual way to end a stream that would last for ever.
        remaining = None if self._is_stream else context.time_remaining()
        if default == CANCELLED or (hasattr(context, "is_active") and not context.is_active()):
            is_late = remaining is not None and remaining <= _DEADLINE_MARGIN_SECONDS
            return DEADLINE_EXCEEDED if is_late else CANCELLED
        if remaining == 0:  # grpc.aio does not tell a synchronous handler that its call was cancelled.
            return DEADLINE_EXCEEDED
        code = context.code()
        return int((code.value[0] if isinstance(code, grpc.StatusCode) else code) or default)


class _RecordingContext:
    """The context that grpc.aio gives to a synchronous handler does not tell its code."""

    def __init__(self, context: Any) -> None:
        self._context = context
        self._code: Any = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self._context, name)

    def code(self) -> Any:
        return self._code

    def set_code(self, code: Any) -> None:
        self._code = code
        self._context.set_code(code)

    def abort(self, code: Any, *arguments: Any, **options: Any) -> None:
        self._code = code
        self._context.abort(code, *arguments, **options)


def _with_code(context: Any) -> Any:
    return context if hasattr(context, "code") else _RecordingContext(context)


@contextlib.contextmanager
def _within(call: RouteCall) -> Iterator[None]:
    current_call.set(call)
    try:
        yield
    finally:
        current_call.set(None)  # A token would not do: another task closes an abandoned generator.
