"""Prepares the input of mdBook and of the link checker for scripts/manual.

copy FOLDER              copies the pages and the files that they link to, and writes SUMMARY.md
references SITE FOLDER   writes, for this tree and the last release, a page with the links that its source names
"""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from releases import last_release

ROOT = Path(__file__).resolve().parents[2]
INDEX = Path("docs/README.md")
DEVELOPERS = Path("docs/development/README.md")
PRODUCT = ["crates", "deploy", "openapi.yaml", "console/src", "sdks"]
NOT_PRODUCT = ["*.md", "*/test/*", "*/tests/*", "*tests.rs", "*.test.*", "*_test.go"]


def git(*arguments: str) -> list[str]:
    done = subprocess.run(["git", *arguments], cwd=ROOT, text=True, stdout=subprocess.PIPE)
    # Status 1 means that `git grep` found nothing.
    if done.returncode not in (0, 1):
        sys.exit(f"scripts/manual: git {arguments[0]} failed; it needs a clone with the whole history")
    return done.stdout.splitlines()


def resolve(page: Path, link: str) -> Path:
    return Path(os.path.normpath(page.parent / unquote(link)))


def linked(page: Path, files: set[Path]) -> list[Path]:
    """The files that a page links to. If this misses one, the link checker reports it."""
    links = re.findall(r'(?:\]\(|^\[[^]]+\]: +|(?:src|href)=")([^\s)#"]+)', (ROOT / page).read_text(), re.M)
    return [path for path in dict.fromkeys(resolve(page, link) for link in links) if path in files]


def title(page: Path) -> str:
    heading = re.search(r"^# (.+)$", (ROOT / page).read_text(), re.M)
    return heading[1] if heading else page.stem


def descendants(page: Path, files: set[Path], depth: int = 1) -> Iterator[tuple[Path, int]]:
    """A README is the index of its folder. That for developers also lists the READMEs of other folders."""
    for child in linked(page, files - {page}) if page.name == "README.md" else []:
        if child.suffix == ".md" and (child.parent == page.parent or page == DEVELOPERS):
            yield child, depth
            yield from descendants(child, files, depth + 1)


def copy(folder: Path) -> list[str]:
    """Returns the faults of the index. Files that git ignores are never copied."""
    names = git("ls-files", "--cached", "--others", "--exclude-standard")
    files = {Path(name) for name in names if (ROOT / name).is_file()}
    items = re.findall(r"^## (.+)$|^- \[(.+?)\]\((\S+?)\)", (ROOT / INDEX).read_text(), re.M)
    listed = {resolve(INDEX, link) for _, _, link in items if link}
    pages, faults = [INDEX, Path("README.md")], []
    summary = ["# Summary\n", f"[Contents]({INDEX})", "[Overview](README.md)"]
    for section, name, link in items:
        page = resolve(INDEX, link)
        if section:
            summary.append(f"\n# {section}\n")
        elif page not in files or page in pages:
            faults.append(f"{INDEX}: {link} is {'listed twice' if page in pages else 'missing'}")
        else:
            pages.append(page)
            summary.append(f"- [{name}]({page})")
            for child, depth in descendants(page, files - listed):
                pages.append(child)
                summary.append(f"{'  ' * depth}- [{title(child)}]({child})")
    attachments = {path for page in pages for path in linked(page, files) if path.suffix != ".md"}
    for path in attachments.union(pages):
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(ROOT / path, folder / path)
    (folder / "SUMMARY.md").write_text("\n".join(summary) + "\n")
    unlisted = sorted(path for path in files.difference(pages) if path.parts[0] == "docs" and path.suffix == ".md")
    return faults + [f"{path} is not in the index, {INDEX}" for path in unlisted]


def references(site: Path, folder: Path) -> None:
    folder.mkdir(parents=True)
    trees = {"this-tree": "--untracked", "last-release": last_release()}
    for name, tree in trees.items():
        found = git("grep", "-IohE", "-e", r"docs/[A-Za-z0-9_/-]+\.md(#[A-Za-z0-9_-]+)?", tree, "--", *PRODUCT,
                    *(f":!{pattern}" for pattern in NOT_PRODUCT))
        links = (f'<a href="{site.as_uri()}/{path.replace(".md", ".html")}"></a>\n' for path in sorted(set(found)))
        (folder / f"{name}.html").write_text("".join(links))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["copy", destination]:
            sys.exit("\n".join(copy(Path(destination))) or None)
        case ["references", built, destination]:
            references(Path(built), Path(destination))
        case _:
            sys.exit(__doc__)
