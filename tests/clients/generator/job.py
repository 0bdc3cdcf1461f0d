"""The job of ../README.md, with the Python client of openapi-generator."""

import os
from datetime import UTC, datetime, timedelta

import openapi_client as guardian

URL = os.environ["GUARDIAN_URL"]
PROJECT = os.environ["GUARDIAN_PROJECT"]
LIMITS = (PROJECT, "default", "limits")
OTHER = (PROJECT, "default", "other")

client = guardian.ApiClient(guardian.Configuration(host=URL))
auth = guardian.AuthApi(client)
projects = guardian.ProjectsApi(client)
configs = guardian.ConfigsApi(client)

credentials = guardian.Login(email=os.environ["GUARDIAN_EMAIL"], password=os.environ["GUARDIAN_PASSWORD"])
client.configuration.access_token = auth.login(credentials).actual_instance.access_token
assert isinstance(auth.me().actual_instance, guardian.UserCaller)

projects.create_project(guardian.NewProject(name=PROJECT))
schema = guardian.NewSchema(name="limits", schema={"properties": {"max": {"type": "integer"}}})
guardian.SchemasApi(client).create_schema(PROJECT, schema)


# Writes and their refusals.
def refusal(version: str, maximum: object) -> guardian.Problem:
    try:
        configs.put_config(*LIMITS, guardian.ConfigPut(content={"max": maximum}), if_match=version)
    except guardian.ApiException as error:
        return guardian.Problem.from_json(error.body)
    raise AssertionError("the write was accepted")


bound = guardian.ConfigPut(content={"min": 1, "max": 20}, schema=guardian.Binding(name="limits"))
configs.put_config(*LIMITS, bound, if_none_match="*")
configs.put_config(*LIMITS, guardian.ConfigPut.model_validate({"content": {"max": 30}}), if_match='"1"')
conflict = refusal('"1"', 40)
assert (conflict.code, conflict.current_version) == ("version_conflict", 2), conflict
assert refusal('"2"', "many").errors[0].pointer == "/max"

# Reads, the history and pages.
read = configs.get_config_with_http_info(*LIMITS)
assert read.data.content == {"max": 30} and read.headers["etag"] == '"2"', read
assert configs.get_config(*LIMITS, at=read.data.updated_at).version == 2
assert len(configs.list_config_history(*LIMITS).items) == 2
configs.rollback_config(*LIMITS, guardian.Rollback(to_version=1), if_match='"2"')

configs.put_config(*OTHER, guardian.ConfigPut(content=True), overwrite=True)
keys, token = [], None
while token != "":
    page = configs.list_configs(PROJECT, "default", page_size=1, page_token=token)
    keys += [item.key for item in page.items]
    token = page.next_page_token
assert keys == ["limits", "other"], keys

# What is not set stays as it is.
projects.create_environment(PROJECT, guardian.NewEnvironment(name="qa", base="default"))
projects.update_environment(PROJECT, "qa", "*", guardian.EnvironmentChange(description="live"))
layer = guardian.ConfigPut(content={"max": 2}, mode=guardian.LayerMode.MERGE)
assert configs.put_config(PROJECT, "qa", "limits", layer, overwrite=True).content == {"min": 1, "max": 2}

webhooks = guardian.WebhooksApi(client)
hook = guardian.NewWebhook(url=f"{URL}/healthz", events=["alert.*"], environments=["qa"])
webhook = webhooks.create_webhook(PROJECT, hook)
assert webhooks.update_webhook(PROJECT, webhook.id, guardian.WebhookChange(enabled=False)).environments == ["qa"]

# `from_dict` sends `null` for what is not set, which removes the schema.
unset = guardian.ConfigPut.from_dict({"content": {"max": 30}})
tried = configs.put_config_with_http_info(*LIMITS, unset, if_match="*", dry_run=True)
assert b'"unbound":true' in tried.raw_data, tried

# `patch_config` takes only a JSON Patch.
replace = guardian.PatchOperation(guardian.PatchOperationReplace(op="replace", path="/max", value=3))
assert configs.patch_config(PROJECT, "qa", "limits", "*", [replace]).content == {"min": 1, "max": 3}

# Change requests.
operation = guardian.TransactionOperation(
    op=guardian.TransactionOperationKind.PUT,
    environment="default",
    key="limits",
    expected_version=guardian.TransactionOperationExpectedVersion(3),
    content={"max": 50},
)
plan = guardian.RolloutPlan(stages=[guardian.Stage(percent=10, bake_seconds=60)])
request = guardian.NewChangeRequest(operations=[operation], plan=plan)
assert guardian.ChangesApi(client).submit_change(PROJECT, request).plan.stages[0].percent == 10
later = datetime.now(UTC) + timedelta(hours=1)
proposed = configs.put_config(*OTHER, guardian.ConfigPut(content=False), overwrite=True, propose=True, not_before=later)
assert isinstance(proposed, guardian.ChangeRequest) and proposed.id == 2, proposed

# Files.
transfer = guardian.TransferApi(client)
copy = projects.create_project(guardian.NewProject(name=f"{PROJECT}-copy")).name
transfer.import_project(copy, transfer.export_project(PROJECT))
assert configs.get_config(copy, "qa", "limits").content == {"min": 1, "max": 3}
