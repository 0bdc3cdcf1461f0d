"""Development without a server, on a file that somebody has edited."""
import json

from harness.checks import contains, equal, lacks, until_passes
from harness.starts import BIG
from harness.states import limits
from harness.testbed import Testbed, case

END = json.dumps({"end": {"environments": 0, "schemas": 0, "configs": 0}})


def header(**fields: object) -> str:
    return json.dumps({"export": {"format": 1, "project": "shop", "revision": 42, **fields}})


def config(key: str, content: object) -> str:
    return json.dumps({"config": {"environment": "dev", "key": key, "content": content}})


@case()
def an_edited_file_replaces_the_server(t: Testbed) -> None:
    script, file = t.script(), t.folder / "dev.ndjson"
    lines = [header(environment="dev"), "", config("a", limits(BIG)), '{"later":{}}', config("b", limits(2)), END, ""]
    file.write_text("\r\n".join(lines), encoding="utf-8-sig")
    t.own_driver(GUARDIAN_OFFLINE_FILE=str(file))

    app = t.client()
    app.call("open")
    equal("the values", app.bind("a", "b").snapshot(), {"a": BIG, "b": 2})
    equal("the source and revision", (app.call("source"), app.call("snapshot")["revision"]), ("file", 42))
    until_passes(lambda: contains("the log", t.driver.logged(), "GUARDIAN_OFFLINE_FILE", str(file)))

    selective = t.open(script, keys=["a"]).bind("a")
    equal("the value despite a server", selective.max("a"), BIG)
    selective.fails("bind", key="b")
    selective.call("close")
    equal("requests", script.streams + script.stale_streams + script.reports + script.shutdowns, [])
    equal("the cache", t.cached(), "")

    fake = t.client()
    fake.call("fake", documents={"a": limits(5)})
    equal("the value of a fake", fake.bind("a").max("a"), 5)


@case()
def an_unusable_file_is_an_error_despite_a_server(t: Testbed) -> None:
    script, file = t.script(), t.folder / "dev.ndjson"
    t.own_driver(GUARDIAN_OFFLINE_FILE=str(file))
    contains("the error without a file", t.open_fails(script), "GUARDIAN_OFFLINE_FILE", str(file))

    first, line = header(environment="dev"), config("a", limits(1, "hunter2"))
    for lines, words in (
        ([first, "", line.replace('"hunter2"', "hunter2"), END], ["damaged", "line 3"]),
        ([line, END], ["damaged", "line 1"]),
        ([header(environment="dev", format=2), line, END], ["damaged", "line 1"]),
        ([first, line, line, END], ["damaged", "line 3"]),
        ([first, line], ["incomplete"]),
        ([header(), line, END], ["one environment"]),
    ):
        file.write_text("\n".join(lines))
        error = t.open_fails(script)
        contains("the error", error, "GUARDIAN_OFFLINE_FILE", str(file), *words)
        lacks("the error and the log", error + t.driver.logged(), "hunter2")
    equal("requests", len(script.streams), 0)
