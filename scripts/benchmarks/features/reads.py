"""The rows of the commands that change nothing on the node."""
import functools
import json

from .command import Command, command_rows, has_files
from .fill import LIGHT_EDIT_LINES
from .inputs import BASE, HUGE_PROJECTS, NEEDLE
from .site import PROJECT, Site

CONFIG = r"service\.\d{4}"
FLAG = r"flag\.\d{3}"
# The default limit of `guardian log`.
LOG_CHANGES = 50


def agent(site: Site, kind: str, selection: str, files: int) -> Command:
    """Each turn has a new folder, so the agent writes every file."""
    folder = site.folder / f"agent-{next(site.numbers)}"
    folder.mkdir()
    (folder / "agent.toml").write_text(f"""
        [context]
        servers = ["{site.url}"]
        project = "{PROJECT}"
        environment = "prod"
        api_key_file = {json.dumps(str(site.cluster.folder / "admin.key"))}

        [[{kind}]]
        {selection}
    """)
    return Command(f"agent --config {folder.name}/agent.toml --once", then=has_files(site, f"{folder.name}/out", files))


def back_up(site: Site) -> Command:
    folder = f"backup-{next(site.numbers)}"
    (site.folder / folder).mkdir()
    return Command(f"cluster backup --to {folder}/file", then=has_files(site, folder, 1))


@functools.cache
def verify_backup(site: Site) -> Command:
    site.run("cluster backup --to verified.backup")
    return Command("backup verify verified.backup", "revision")


def evaluate(site: Site) -> Command:
    member = site.inputs.contexts(1)[0]["targetingKey"]
    return Command(f"flag evaluate {site.inputs.flag_keys[-1]} -t {member}", "^true")


def configs(site: Site) -> int:
    return site.inputs.size.configs


ROWS = command_rows({
    "--version": Command("--version", r"^guardian \d"),
    "get": Command("get service.0010", '"replicas":101'),
    "get --reveal": Command("get database --reveal -e dev", '"password":"[0-9a-f]{24}"'),
    "list": lambda site: Command("list", CONFIG, configs(site)),
    "list --unused": lambda site: Command("list --unused -e staging", CONFIG, configs(site)),
    "matrix": lambda site: Command("matrix", CONFIG, configs(site)),
    "search": lambda site: Command(f"search {NEEDLE}", CONFIG, len(site.inputs.needles)),
    "search --all-projects": lambda site: Command(f"search {NEEDLE} --all-projects", CONFIG, len(site.inputs.needles)),
    "log": Command("log", CONFIG, LOG_CHANGES),
    "log --diff": Command("log --diff", r'^\s*\+ +"replicas": 2', LOG_CHANGES // 2),
    "log --all-projects": Command("log --all-projects", CONFIG, LOG_CHANGES),
    "history, all versions":
        lambda site: Command(f"history busy --limit {site.inputs.size.versions}", r"^\d+ ", site.inputs.size.versions),
    "blame, all versions": Command("blame busy", "/first|/count", 2),
    "diff, large document": Command("diff document", r'^\+ +"version": 2'),
    "diff, 20 lines": Command("diff text.light", r"^\+.* changed;", LIGHT_EDIT_LINES),
    "diff, half of the lines":
        lambda site: Command("diff text.heavy", r"^\+.* changed;", site.inputs.size.text_lines // 2),
    "diff, two environments":
        lambda site: Command("diff --from staging --to prod service.", r'^\+ +"owner"', len(site.inputs.tenth)),
    "export": lambda site: Command("export --all", CONFIG, configs(site)),
    "schema infer": Command("schema infer --prefix service.", '"timeout_ms"'),
    "schema configs": lambda site: Command("schema configs service", CONFIG, configs(site)),
    "flag list": lambda site: Command("flag list", FLAG, site.inputs.size.flags),
    "flag evaluate": evaluate,
    "flag manifest": lambda site: Command("flag manifest", FLAG, site.inputs.size.flags),
    "segment list": lambda site: Command("segment list", r"segment\.\d\d", site.inputs.size.segments),
    "segment used-by": lambda site: Command(f"segment used-by {site.inputs.segment_keys[-1]} -e {BASE}", FLAG,
                                            site.inputs.size.audience_flags),
    "change list": Command("change list -e dev", CONFIG),
    "change show": lambda site: Command("change show 1", CONFIG, len(site.inputs.tenth)),
    "audit list": Command("audit list", "api-key:admin|first administrator", 10),
    "audit verify": Command("audit verify", "records are unchanged"),
    "access who": Command("access who", "admin"),
    "user list": Command("user list", "admin@localhost"),
    "project list": Command("project list", PROJECT),
    "cluster status": Command("cluster status", "leader"),
    "cluster backup": back_up,
    "backup verify": verify_backup,
    "watch --once": lambda site: Command("watch service. --once", CONFIG, configs(site)),
    "run -- printenv": Command("run --key service.0010 --no-key -- printenv REPLICAS", "^101$"),
    "agent --once, file": lambda site: agent(site, "file", 'key = "service.0010"\npath = "out/service.json"', 1),
    "agent --once, tree": lambda site: agent(site, "tree", 'prefix = "service."\npath = "out"', configs(site)),
})

HUGE_ROWS = command_rows({
    "search, 100,000 configs":
        lambda site: Command(f"search {NEEDLE} --all-projects", CONFIG, HUGE_PROJECTS * len(site.inputs.needles)),
})
