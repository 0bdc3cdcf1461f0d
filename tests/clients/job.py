"""The job of README.md, with the client of openapi-python-client."""

import os
from datetime import UTC, datetime, timedelta

from guardian_client import AuthenticatedClient, Client, models
from guardian_client.api.auth import login, me
from guardian_client.api.changes import submit_change
from guardian_client.api.configs import get_config, list_config_history, list_configs, put_config, rollback_config
from guardian_client.api.projects import create_environment, create_project, update_environment
from guardian_client.api.schemas import create_schema
from guardian_client.api.transfer import export_project, import_project
from guardian_client.api.webhooks import create_webhook, update_webhook
from guardian_client.types import File

URL = os.environ["GUARDIAN_URL"]
PROJECT = os.environ["GUARDIAN_PROJECT"]
LIMITS = (PROJECT, "default", "limits")
OTHER = (PROJECT, "default", "other")


def expect[T](kind: type[T], answer: object) -> T:
    assert isinstance(answer, kind), answer
    return answer


credentials = models.Login(email=os.environ["GUARDIAN_EMAIL"], password=os.environ["GUARDIAN_PASSWORD"])
sign_in = expect(models.SignIn, login.sync(client=Client(base_url=URL), body=credentials))
client = AuthenticatedClient(base_url=URL, token=expect(str, sign_in.access_token))
expect(models.UserCaller, me.sync(client=client))

expect(models.ProjectResult, create_project.sync(client=client, body=models.NewProject(name=PROJECT)))
schema = models.NewSchema(name="limits", schema={"properties": {"max": {"type": "integer"}}})
expect(models.SchemaVersionResult, create_schema.sync(PROJECT, client=client, body=schema))


# Writes and their refusals.
def write(version: str, maximum: object) -> object:
    return put_config.sync(*LIMITS, client=client, body=models.ConfigPut(content={"max": maximum}), if_match=version)


bound = models.ConfigPut(content={"min": 1, "max": 20}, schema=models.Binding(name="limits"))
expect(models.ConfigResult, put_config.sync(*LIMITS, client=client, body=bound, if_none_match="*"))
expect(models.ConfigResult, write('"1"', 30))
conflict = expect(models.Problem, write('"1"', 40))
assert (conflict.code, conflict.current_version) == ("version_conflict", 2), conflict
assert expect(models.Problem, write('"2"', "many")).errors[0].pointer == "/max"

# Reads, the history and pages.
read = get_config.sync_detailed(*LIMITS, client=client)
assert expect(models.Config, read.parsed).content == {"max": 30} and read.headers["ETag"] == '"2"', read
assert len(expect(models.HistoryItemList, list_config_history.sync(*LIMITS, client=client)).items) == 2
rollback = models.Rollback(to_version=1)
expect(models.ConfigResult, rollback_config.sync(*LIMITS, client=client, body=rollback, if_match='"2"'))

expect(models.ConfigResult, put_config.sync(*OTHER, client=client, body=models.ConfigPut(content=True), overwrite=True))
keys, token = [], ""
while True:
    page = list_configs.sync(PROJECT, "default", client=client, page_size=1, page_token=token)
    keys += [item.key for item in expect(models.ConfigItemList, page).items]
    if not (token := page.next_page_token):
        break
assert keys == ["limits", "other"], keys

# What is not set stays as it is.
qa = models.NewEnvironment(name="qa", base="default")
expect(models.EnvironmentResult, create_environment.sync(PROJECT, client=client, body=qa))
change = models.EnvironmentChange(description="live")
expect(models.EnvironmentResult, update_environment.sync(PROJECT, "qa", client=client, body=change, if_match="*"))
layer = models.ConfigPut(content={"max": 2}, mode=models.LayerMode.MERGE)
merged = put_config.sync(PROJECT, "qa", "limits", client=client, body=layer, overwrite=True)
assert expect(models.ConfigResult, merged).content == {"min": 1, "max": 2}, merged

hook = models.NewWebhook(url=f"{URL}/healthz", events=["alert.*"], environments=["qa"])
webhook = expect(models.WebhookResult, create_webhook.sync(PROJECT, client=client, body=hook))
paused = update_webhook.sync(PROJECT, webhook.id, client=client, body=models.WebhookChange(enabled=False))
assert expect(models.WebhookResult, paused).environments == ["qa"], paused

# The generated `patch_config` throws, so a patch goes through the HTTP client.
patched = client.get_httpx_client().patch(
    f"/api/v1/projects/{PROJECT}/environments/qa/configs/limits",
    json={"max": 3},
    headers={"Content-Type": "application/merge-patch+json", "If-Match": "*"},
)
assert patched.raise_for_status().json()["content"] == {"min": 1, "max": 3}

# Change requests.
operation = models.TransactionOperation(
    op=models.TransactionOperationKind.PUT, environment="default", key="limits", expected_version=3, content={"max": 50}
)
plan = models.RolloutPlan(stages=[models.Stage(percent=10, bake_seconds=60)])
submitted = submit_change.sync(PROJECT, client=client, body=models.NewChangeRequest(operations=[operation], plan=plan))
assert expect(models.ChangeRequestResult, submitted).plan.stages[0].percent == 10, submitted
later = datetime.now(UTC) + timedelta(hours=1)
proposed = put_config.sync(
    *OTHER, client=client, body=models.ConfigPut(content=False), overwrite=True, propose=True, not_before=later
)
assert expect(models.ChangeRequest, proposed).id == 2, proposed

# Files.
file = expect(File, export_project.sync(PROJECT, client=client))
copy = f"{PROJECT}-copy"
expect(models.ProjectResult, create_project.sync(client=client, body=models.NewProject(name=copy)))
expect(models.ImportReportResult, import_project.sync(copy, client=client, body=file))
expect(models.Config, get_config.sync(copy, "qa", "limits", client=client))
