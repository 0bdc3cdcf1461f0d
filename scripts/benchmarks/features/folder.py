"""The rows of the commands for a folder in Git. They share one folder, so no other write may come between them."""
import functools
import json

from .command import Command, command_rows, has_files
from .inputs import BASE
from .site import Site


@functools.cache
def pulled(site: Site) -> str:
    """A folder that equals the project. It was applied once, so every config has its mark."""
    site.run("pull -f config")
    site.run("apply -f config --yes")
    return "config"


def edited(site: Site) -> str:
    """The folder, with one file that differs from its config."""
    file = site.folder / pulled(site) / BASE / "service.0001.json"
    file.write_text(json.dumps(site.inputs.config("service.0001", next(site.numbers))))
    return pulled(site)


def pull(site: Site) -> Command:
    folder = f"pulled-{next(site.numbers)}"
    return Command(f"pull -f {folder}", then=has_files(site, folder, site.inputs.size.configs))


ROWS = command_rows({
    "pull": pull,
    # These two start a temporary node of their own, whose CPU time counts as that of the client.
    "check": lambda site: Command(f"check -f {pulled(site)}", "^No errors"),
    "render": lambda site: Command(f"render -f {pulled(site)}", r"service\.\d{4}", site.inputs.size.configs),
    "plan, no change": lambda site: Command(f"plan -f {pulled(site)} --exit-code", "No changes"),
    "plan, one change": lambda site: Command(f"plan -f {edited(site)}", r"^1 to update\."),
    "apply, one change": lambda site: Command(f"apply -f {edited(site)} --yes", r"^Applied: 1 updated\."),
})
