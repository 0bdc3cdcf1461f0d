"""Development without a server, on the files that `guardian export` writes."""
from flags.answers import Answer, Question, ask_provider, flag, write_flags
from harness.checks import contains, equal
from harness.starts import BIG
from harness.states import limits
from harness.testbed import Testbed, case


@case()
def an_export_with_a_base_a_secret_and_a_flag(t: Testbed) -> None:
    project, file = t.project(), t.folder / "dev.ndjson"
    project.put("a", limits(1, "of the base"))
    write_flags(project, {"cart": flag()})
    project.cluster.call("POST", f"{project.path}/environments", {"name": "dev", "base": "default"})
    project.environment = f"{project.path}/environments/dev"
    project.put("a", limits(BIG), mode="merge")
    project.put("db", limits(5, "the password"), secrets=["/note"])
    t.own_driver(GUARDIAN_OFFLINE_FILE=str(file))

    def export(*options: str) -> None:
        file.unlink(missing_ok=True)
        project.command("export", str(file), "--env=dev", *options)

    export("--reveal")
    app = t.open(project).bind("a", "db")
    equal("the source", app.call("source"), "file")
    equal("the values", (app.max("a"), app.note("a"), app.note("db")), (BIG, "of the base", "the password"))
    equal("the flag", ask_provider(app, [Question("cart", "boolean", {})]), [Answer(False, "off", "STATIC")])
    equal("the provider's status", app.call("flags_status"), "READY")

    export()
    contains("the error", t.open(project).bind("a").fails("bind", key="db"), "db", "--reveal")
    export("--own")
    contains("the error", t.open_fails(project), "one environment")
