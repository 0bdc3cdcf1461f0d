"""A few calls with the generated Python client; see scripts/clients."""

import os

from guardian_client import AuthenticatedClient
from guardian_client.api.configs import get_config, list_configs, put_config
from guardian_client.api.projects import create_environment
from guardian_client.api.schemas import create_schema
from guardian_client.models import (
    Binding, Config, ConfigItemList, ConfigPut, LayerMode, NewEnvironment, NewSchema, Problem, SchemaVersionResult,
)

client = AuthenticatedClient(base_url=os.environ["GUARDIAN_URL"], token=os.environ["GUARDIAN_TOKEN"])
place = ("demo", "default")
key = "python.limits"

rules = {"type": "object", "properties": {"max": {"type": "integer"}}}
schema = create_schema.sync("demo", client=client, body=NewSchema(name="python", schema=rules))
assert isinstance(schema, SchemaVersionResult) and schema.version == 1, schema

body = ConfigPut(content={"max": 20}, schema=Binding(name="python"))
created = put_config.sync_detailed(*place, key, client=client, body=body, if_none_match="*")
assert created.status_code == 201, created

read = get_config.sync_detailed(*place, key, client=client)
assert isinstance(read.parsed, Config) and read.parsed.content == {"max": 20}, read
assert read.parsed.schema.name == "python", read
assert read.headers["ETag"] == '"1"', read

refused = put_config.sync(*place, key, client=client, body=ConfigPut(content={"max": "many"}), if_match='"1"')
assert isinstance(refused, Problem) and refused.code == "validation_failed", refused
assert refused.errors[0].pointer == "/max", refused

put_config.sync(*place, "python.other", client=client, body=ConfigPut(content=True), overwrite=True)
found, token = [], ""
while True:
    page = list_configs.sync(*place, client=client, prefix=["python."], page_size=1, page_token=token)
    assert isinstance(page, ConfigItemList), page
    found += [item.key for item in page.items]
    token = page.next_page_token
    if not token:
        break
assert found == ["python.limits", "python.other"], found

for environment, layer in [
    (NewEnvironment(name="python-base"), ConfigPut(content={"min": 1})),
    (NewEnvironment(name="python", base="python-base"), ConfigPut(content={"max": 2}, mode=LayerMode.MERGE)),
]:
    create_environment.sync("demo", client=client, body=environment)
    put_config.sync("demo", environment.name, key, client=client, body=layer, overwrite=True)
merged = get_config.sync("demo", "python", key, client=client)
assert isinstance(merged, Config) and merged.content == {"min": 1, "max": 2}, merged
