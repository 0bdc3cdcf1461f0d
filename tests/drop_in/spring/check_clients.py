"""Real clients of Spring Cloud Config read, see changes, and survive the loss of their node."""
import re

from bed import HERE, READER, check, tool
from spring.java import application


def shop(bed):
    """A project whose base has values that `prod` replaces or removes. Returns it, its URL, and the writer."""
    project = bed.project()
    project.environment("prod", base="default")
    project.put("default", "application", {"shop": {"greeting": "shared"}})
    project.put("default", "web", {"shop": {"greeting": "base", "debug": "removed"}})

    def write(text):
        project.put("prod", "web", {"shop": {"greeting": text, "debug": None}}, mode="merge")

    return project, f"{bed.url}/compat/spring/{project.name}", write


def spring_boot_command(url, secret):
    settings = {"SPRING_CONFIG_IMPORT": f"configserver:{url}", "SPRING_CLOUD_CONFIG_PASSWORD": secret,
                "SPRING_APPLICATION_NAME": "web", "SPRING_PROFILES_ACTIVE": "prod", "LOGGING_LEVEL_ROOT": "warn"}
    return [*application(), "shop.Shop"], settings


@check("spring", package="spring-cloud-config-client 5.1.1")
def spring_boot(bed):
    project, url, write = shop(bed)
    command, settings = spring_boot_command(url, project.api_key())
    bed.scenario(command, write, settings)


@check("spring")
def spring_boot_starts_without_a_leader_but_not_with_the_key_of_another_environment(bed):
    project, url, write = shop(bed)
    write("one")
    project.environment("qa", base="default")
    right, wrong = (project.api_key(environments=[name]) for name in ["prod", "qa"])
    with bed.start(*spring_boot_command(url, wrong)) as client:
        client.until(lambda: client.process.poll() is not None, "the application does not exit")
        assert "403" in client.output() and "\nvalue " not in client.output(), client.output()
    with bed.without_leader(), bed.start(*spring_boot_command(url, right)) as client:
        client.until(lambda: "\nvalue one\n" in client.output(), "the application does not start")


@check("spring")
def spring_boot_keeps_its_values_if_a_refresh_is_refused(bed):
    project, url, write = shop(bed)
    write("one")
    body = {"name": "revoked", "permissions": READER}
    created = bed.change("POST", f"{project.path}/api-keys", body, retried=False).json()
    bed.settle()
    with bed.start(*spring_boot_command(url, created["key"])) as client:
        def values():
            return re.findall(r"^value (.*)\n", client.output(), re.MULTILINE)

        client.until(values, "the application does not start")
        bed.change("DELETE", f"{project.path}/api-keys/{created['id']}")
        bed.settle()
        write("two")
        before = len(values())
        client.until(lambda: len(values()) > before + 2, "the application does not refresh")
        assert set(values()) == {"one"}, client.output()


@check("spring", package="cloud-config-client 1.6.2", quick=True)
def node(bed):
    modules = tool("spring-node", "", "npm install --prefix . --silent --ignore-scripts cloud-config-client@1.6.2")
    project, url, write = shop(bed)
    command = ["node", HERE / "spring/node_client.mjs", modules, url]
    bed.scenario(command, write, {"API_KEY": project.api_key(environments=["prod"])})


@check("spring", package="config-client 1.5.0")
def python(bed):
    packages = tool("spring-python", "", "python3 -m pip install --quiet --target . config-client==1.5.0")
    project, url, write = shop(bed)
    command = ["python3", HERE / "spring/python_client.py", url]
    bed.scenario(command, write, {"API_KEY": project.api_key(environments=["prod"]), "PYTHONPATH": str(packages)})
