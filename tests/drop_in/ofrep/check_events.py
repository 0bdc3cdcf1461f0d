"""The change events of OFREP."""
import contextlib
import datetime
import http.client
import json
import time

from bed import EVENTUALLY_S, check

from .flags import EVALUATOR, banner, base, bulk, flag, refused

HEARTBEAT = {"": "heartbeat"}


@contextlib.contextmanager
def stream(node, path, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=EVENTUALLY_S)) as connection:
        connection.request("GET", path, headers=headers or {})
        response = connection.getresponse()
        assert (response.status, response.headers["Content-Type"]) == (200, "text/event-stream"), response.read()
        yield response


def frame(events):
    """The fields of the next frame; `None` at the end of the stream."""
    fields = {}
    while (line := events.readline().decode()) != "\n":
        if not line:
            return None
        name, value = line.rstrip("\n").split(": ", 1)
        fields[name] = value
    return fields


def after_heartbeats(events):
    until = time.monotonic() + EVENTUALLY_S
    while (found := frame(events)) == HEARTBEAT:
        assert time.monotonic() < until, "the stream has only heartbeats"
    return found


def refetch(events):
    """The id of the next event, which must ask for an evaluation."""
    found = after_heartbeats(events)
    assert json.loads(found["data"]) == {"type": "refetchEvaluation", "etag": found["id"]}, found
    return found["id"]


def address(project, key):
    [advertised] = bulk(project, key).json()["eventStreams"]
    assert advertised["type"] == "sse"
    return advertised["endpoint"]["requestUri"]


@contextlib.contextmanager
def node_with_quick_heartbeats(bed):
    """A follower, which is stopped afterwards."""
    leader = bed.use_leader()
    node = next(node for node in bed.nodes if node is not leader)
    node.kill()
    node.settings["http.watch_heartbeat_ms"] = 100
    try:
        bed.revive()
        yield node
    finally:
        del node.settings["http.watch_heartbeat_ms"]
        node.kill()


@check("ofrep", quick=True)
def no_change_is_lost_before_or_between_streams(bed):
    project = bed.project()
    project.environment("prod", base="default")
    project.put_flag("default", "banner", banner("one"))
    key = project.api_key(EVALUATOR)
    path = address(project, key)
    with stream(bed.nodes[0], path) as events:
        assert list(frame(events)) == ["id"]
    project.put_flag("default", "banner", banner("two"))
    bed.settle()
    with stream(bed.nodes[0], path) as events:
        known = refetch(events)
    with stream(bed.nodes[1], path, {"Last-Event-ID": known}) as events:
        assert frame(events) == {"id": known}

    reader = {"Authorization": f"Bearer {project.api_key()}"}
    with stream(bed.nodes[2], f"{base(project, 'prod')}/ofrep/v1/events", reader) as events:
        first = frame(events)["id"]
        project.delete("default", "banner")
        assert refetch(events) != first
        bed.change("DELETE", f"{project.path}/environments/prod")
        assert after_heartbeats(events) is None
    unknown = bed.call("GET", f"{base(project, 'nowhere')}/ofrep/v1/events?key={key}")
    refused(unknown, 400, "GENERAL", "environment_not_found")


@check("ofrep", quick=True)
def a_stream_follows_its_caller_and_its_node(bed):
    with node_with_quick_heartbeats(bed) as node:
        project = bed.project()
        narrow, wide = project.api_key(EVALUATOR, key_prefixes=["web/"]), project.api_key(EVALUATOR)
        path = address(project, narrow)
        with stream(node, path) as events, stream(node, address(project, wide)) as all_events:
            first, _ = frame(events), frame(all_events)
            project.put("default", "web/database", "private")
            project.put_flag("default", "admin/switch", flag({"on": True}, "on"))
            refetch(all_events)
            quiet_until = time.monotonic() + 0.5
            while time.monotonic() < quiet_until:
                assert frame(events) == HEARTBEAT
            project.put_flag("default", "web/banner", banner("one"))
            assert refetch(events) != first["id"]

            keys = bed.change("GET", f"{project.path}/api-keys").json()["items"]
            [revoked] = [key["id"] for key in keys if key.get("key_prefixes")]
            bed.change("DELETE", f"{project.path}/api-keys/{revoked}")
            assert after_heartbeats(events) is None
            refused(node.call(None, "GET", path), 401, "GENERAL", "unauthenticated")

            node.stop()
            # A connection that is only closed lacks its last chunk, and fails here.
            assert all_events.read().endswith(b"\n\n")
    assert not any(key in node.log.read_text() for node in bed.nodes for key in (narrow, wide))


@check("ofrep")
def a_stream_ends_when_its_key_expires(bed):
    with node_with_quick_heartbeats(bed) as node:
        project = bed.project()
        expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=15)
        with stream(node, address(project, project.api_key(EVALUATOR, expires_at=expiry.isoformat()))) as events:
            frame(events)
            assert after_heartbeats(events) is None
            assert datetime.datetime.now(datetime.UTC) >= expiry - datetime.timedelta(milliseconds=1)
