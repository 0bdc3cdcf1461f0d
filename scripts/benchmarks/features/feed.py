"""The rows of the feed, which lists the changes of all projects. The script itself is their client."""
import functools
from typing import Any

from .site import Cost, Row, Site, check

PAGE_SIZE = 20
PAGE_SIZE_MAX = 1000


def read(site: Site, token: str, count: int) -> tuple[int, str]:
    """Reads so many changes, from as many pages as that takes. Returns how many there were, and the next token."""
    found = 0
    while found < count:
        size = min(count - found, PAGE_SIZE_MAX)
        page: Any = site.call("GET", f"/activity?page_size={size}&page_token={token}").json()
        found += len(page["items"])
        if not (token := page["next_page_token"]):
            break
    return found, token


@functools.cache
def middle(site: Site) -> str:
    """The token of the page that begins halfway through the feed."""
    return read(site, "", site.changes // 2)[1]


def time_changes(site: Site, token: str, count: int) -> Cost:
    with site.metered() as cost:
        found, _ = read(site, token, count)
    check(found == count, f"the feed has {found} changes instead of {count}")
    return cost


ROWS = [
    Row("feed, first page", lambda site: time_changes(site, "", PAGE_SIZE)),
    Row("feed, middle page", lambda site: time_changes(site, middle(site), PAGE_SIZE)),
    Row("feed, all pages", lambda site: time_changes(site, "", site.changes)),
]
