"""Times one command of the program, and checks what it has done."""
import re
from collections.abc import Callable, Mapping
from typing import NamedTuple

from .site import Cost, Row, Site, check


class Command(NamedTuple):
    """The output of `line` must match the regular expression `shows` at least `times` times. `then` runs afterwards,
    and is not timed: it checks other results, or cleans up."""

    line: str
    shows: str = ""
    times: int = 1
    then: Callable[[], object] | None = None


# Makes the command of one turn. Whatever else it does for that is not timed.
type Preparation = Callable[[Site], Command]


def time_command(site: Site, command: Command) -> Cost:
    assert command.shows or command.then, f"nothing checks `{command.line}`"
    with site.metered() as cost:
        output = site.run(command.line)
    if command.shows:
        found = len(re.findall(command.shows, output, re.MULTILINE))
        check(found >= command.times,
              f"`{command.line}` shows {command.shows!r} {found} times instead of {command.times}: {output[:300]!r}")
    if command.then:
        command.then()
    return cost


def command_rows(preparations: Mapping[str, Command | Preparation]) -> list[Row]:
    def row(name: str, given: Command | Preparation) -> Row:
        return Row(name, lambda site: time_command(site, given if isinstance(given, Command) else given(site)))

    return [row(name, given) for name, given in preparations.items()]


def has_files(site: Site, folder: str, count: int) -> Callable[[], None]:
    """A check that a folder has at least so many files with content."""
    def count_files() -> None:
        found = sum(path.is_file() and path.stat().st_size > 0 for path in (site.folder / folder).rglob("*"))
        check(found >= count, f"{folder} has {found} files instead of {count}")

    return count_files
