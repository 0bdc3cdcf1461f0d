"""Folders of Spring Cloud Config with the application `web`: the texts of their files by name."""
from bed import HERE, ROOT

NAMES = ["db.url", "db.max-size", "db.pool.min-idle", "dark-mode", "log.level.com.shop", "db.read-hosts", "routes"]
VALUES = ["a", "b", "off", "1_000", "12345678901234567890", "1.10", "", "null", "${db.url:x}"]
CONDITION = "spring.config.activate.on-profile"
CONDITIONS = ["prod", "qa", "eu", "!prod", "prod & eu", "qa, eu", "(prod | qa) & !eu", "!(qa|default)", "default"]
ACTIVATIONS = ["", "spring.profiles.group.qa: [prod, eu]\n", "spring.profiles.group.prod: metrics\n"]


def written():
    """The trees of the import's tests, and those of this folder."""
    text = (ROOT / "tests/cli/spring/trees.txt").read_text() + (HERE / "spring/trees.txt").read_text()
    trees = (tree.split("==> ") for tree in text.split("#### ")[1:])
    return {head.split()[0]: dict(file.split("\n", 1) for file in files) for head, *files in trees}


def seeded(random, *, is_simple, is_canonical=False):
    """In a simple tree, no section has a condition, and no name has both a value and names below it. In a
    canonical tree, each name has one spelling, and there is one text in all forms for each value."""
    names = NAMES if is_simple else [*NAMES, "db.pool"]
    values = VALUES[:-4] if is_canonical else VALUES
    tree = {}
    for application in ["application", "web"]:
        for profile in ["", "-qa", "-prod", "-eu"]:
            for extension, separator in [("yml", "---\n"), ("properties", "#---\n")]:
                if random.random() < (0.3 if profile else 0.6):
                    sections = []
                    for _ in range(random.randint(1, 3)):
                        lines = [line for name in names if random.random() < 0.35
                                 for line in properties(random, name, values, is_canonical)]
                        if not is_simple and random.random() < 0.4:
                            quote = "'" if extension == "yml" else ""
                            lines.append(f"{CONDITION}: {quote}{random.choice(CONDITIONS)}{quote}")
                        sections.append("".join(f"{line}\n" for line in lines))
                    tree[f"{application}{profile}.{extension}"] = separator.join(sections)
    first = "" if is_simple else random.choice(ACTIVATIONS)
    tree["application.yml"] = f"first: 1\n{first}---\n{tree.get('application.yml', '')}"
    return tree


def properties(random, name, values, is_canonical):
    head, _, rest = name.partition("-")
    spelled = random.choice([name, f"{head}_{rest}", head + rest.title()]) if rest and not is_canonical else name
    items = range(random.randint(1, 3))
    if name == "db.read-hosts":
        return [f"{spelled}[{at}]: {random.choice('xz')}" for at in items]
    if name == "routes":
        return [f"{spelled}[{at}].{random.choice(['id', 'uri'])}: {random.choice('rs')}" for at in items]
    return [f"{spelled}: {random.choice(values)}"]
