"""Builds a client from options and variables."""

import os
from collections.abc import Callable, Iterable, Mapping
from functools import partial

from . import _offline
from ._cache import Cache
from ._calls import require_plain
from ._client import Guardian
from ._credential import Credential
from ._engine import Engine
from ._errors import SettingsError
from ._live import LiveSource
from ._settings import Settings, names, private_trust, seconds, selects, variable
from ._source import OnDemandSource


def open_guardian(
    *,
    service: str | None = None,
    keys: str | Iterable[str] = (),
    prefixes: str | Iterable[str] = (),
    servers: str | Iterable[str] = (),
    project: str | None = None,
    environment: str | None = None,
    token: str | None = None,
    labels: Mapping[str, str] | None = None,
    consumers: str | Iterable[str] = (),
    health: Callable[[], object] | None = None,
    timeout: float | None = None,
    cache_dir: str | os.PathLike[str] | None = None,
    cache_secrets: bool = False,
    max_age: float | None = None,
    ca_file: str | os.PathLike[str] | None = None,
) -> Guardian:
    """Connect to Guardian, and block until there are configs. It is safe to fork afterwards.

    If `GUARDIAN_OFFLINE_FILE` names an export, the configs come from it, and only `keys` and `prefixes` apply.

    Args:
        service: The name of the application. Each stage of a rollout takes a share of each service.
        keys: The configs to read. Without keys and prefixes, all that the credential may read.
        prefixes: The beginnings of further keys to read.
        servers: The URLs of the nodes. Default: `GUARDIAN_SERVER`.
        project: Default: `GUARDIAN_PROJECT`.
        environment: Default: `GUARDIAN_ENVIRONMENT`, or else `default`.
        token: An API key. Default: `GUARDIAN_TOKEN`, `GUARDIAN_TOKEN_FILE` or `GUARDIAN_TRUST_RULE`.
        labels: Labels of the instance, for the selectors of rollouts.
        consumers: The consumers whose contracts the application relies on.
        health: A plain function that is called on another thread every second. It fails by raising an exception,
            returning False or taking 10 s.
        timeout: The most seconds to wait for the nodes, before a node's stale configs or the cache are used.
            Default: `GUARDIAN_TIMEOUT`. Without either, the start waits 5 seconds for a node with a leader, and up to
            4 more for a busy node and for stale configs.
        cache_dir: Default: `GUARDIAN_CACHE_DIR`, or else `guardian-sdk` in the user's cache folder.
        cache_secrets: Whether the cache has the configs with secret values, in plaintext.
        max_age: For serverless code. Nothing runs in the background, and the process takes no part in rollouts. A
            read of values that are older than so many seconds first asks a node. If that is silent for a second, the
            old values serve, and no read waits for the next 30 seconds or more.
        ca_file: A PEM file with the certificates to trust in place of the system's. Default: `GUARDIAN_CA_FILE`.

    Raises:
        SettingsError: A setting is missing or invalid.
        StartError: The cluster refuses the client, no node answers and there is no usable cache, or the offline file
            is unusable.
        TypeError: `health` is a coroutine function.
    """
    if health is not None:
        require_plain("health function", health)
        if max_age is not None:
            raise SettingsError("health has no effect with max_age, which sends no reports")
    keys, prefixes = names(keys), names(prefixes)
    if "" in prefixes:
        keys = prefixes = []
    if path := variable(_offline.VARIABLE):
        return Guardian(_offline.FileSource(path, partial(selects, keys, prefixes)))

    servers = servers or variable("GUARDIAN_SERVER")
    urls = servers.split(",") if isinstance(servers, str) else servers
    ca_file = ca_file or variable("GUARDIAN_CA_FILE")
    limit = (variable("GUARDIAN_TIMEOUT") or None) if timeout is None else timeout
    settings = Settings(
        servers=names(url.strip().rstrip("/") for url in urls if url.strip()),
        project=project or variable("GUARDIAN_PROJECT"),
        environment=environment or variable("GUARDIAN_ENVIRONMENT") or "default",
        labels=dict(labels or {}) | ({"service": service} if service else {}),
        consumers=names(consumers),
        keys=keys,
        prefixes=prefixes,
        timeout=seconds("timeout (GUARDIAN_TIMEOUT)", 5 if limit is None else limit),
        timeout_is_limit=limit is not None,
        tls=private_trust(ca_file) if ca_file else None,
    )
    credential = Credential(settings.project, token)
    cache = Cache(settings, cache_dir, secrets=cache_secrets)
    if max_age is not None:
        on_demand = OnDemandSource(Engine(), settings, credential, cache)
        on_demand.start(seconds("max_age", max_age))
        return Guardian(on_demand)
    live = LiveSource(Engine(has_check=health is not None), settings, credential, cache)
    live.start(health)
    return Guardian(live)
