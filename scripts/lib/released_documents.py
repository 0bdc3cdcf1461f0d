"""Secret values, flags, purges and large transactions in the released data."""
import json

from released_api import bearer
from released_area import DEFAULT, Area, put_operation
from released_projects import ANY

CONFIGS = f"{DEFAULT}/configs"
# One operation more than format 2 allows.
LARGE = json.dumps({"operations": [put_operation(f"k{number}", number, "large") for number in range(129)]})


class Secrets(Area):
    """Values that are sealed by a pointer, by a schema, in a layer, in a deleted config and in a change request."""

    def fill(self) -> None:
        for key in ("db", "edited", "unsealed", "deleted"):
            self.put(key, {"host": "a", "password": "first"}, secrets=["/password"])
        self.put("db", {"host": "a", "password": "second"})
        self.put("unsealed", {"password": "public"}, unseal=["/password"])
        self.send("DELETE", f"{CONFIGS}/deleted", None, ANY)
        schema = {"properties": {"login": {"minLength": 4, "x-secret": True}}}
        self.send("POST", "/schemas", {"name": "mail", "schema": schema})
        self.put("mail", {"login": "marked"}, schema={"name": "mail"})
        self.send("POST", "/environments", {"name": "prod", "base": "default"})
        for password in ("layered", "overwritten"):
            self.put("db", {"password": password}, "prod", mode="merge")
        proposed = self.put("proposed", {"password": "proposed"}, query="&propose=true", secrets=["/password"])
        permissions = ["config:document:read", "config:secret:read"]
        key = self.send("POST", "/api-keys", {"name": "application", "permissions": permissions})
        self.handles |= {"proposed": proposed["id"], "api_key": key["key"]}

    def record(self) -> None:
        self.record_changes()
        own = (f"{CONFIGS}/{rest}" for rest in ("db", "db/history/1", "mail", "unsealed", "deleted/history/1"))
        for path in (*own, "/environments/prod/configs/db"):
            for query in ("", "?reveal=true"):
                self.api.record(self.path + path + query, headers=bearer(self.handles["api_key"]))


class Documents(Area):
    """A flag, a config that was purged at version 3, a purge policy, and a large transaction with its receipt."""

    def fill(self) -> None:
        flag = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "off",
                "targeting": {"if": [{"==": [{"var": "plan"}, "pro"]}, "on", "off"]}}
        self.put("cart", flag, schema={"name": "guardian.flag"})
        key = self.send("POST", "/api-keys", {"name": "browser", "permissions": ["config:flag:evaluate"]})
        self.handles |= {"api_key": key["key"], "before_purge": self.put("purged", 1)["revision"]}
        self.put("purged", 2)
        self.send("DELETE", f"{CONFIGS}/purged", None, ANY)
        self.send("POST", "/purge", {"environments": ["default"]})
        self.send("PUT", "/purge-policy", {"after_days": 30})
        self.send("POST", "/environments", {"name": "large"})
        self.send("POST", "/transactions", LARGE, {"Idempotency-Key": self.name})

    def record(self) -> None:
        for path in (f"{CONFIGS}/cart", "/purge-policy", "/environments/large/configs/k128"):
            self.api.record(self.path + path)
        self.api.record(f"{self.path}{CONFIGS}?revision={self.handles['before_purge']}", status=410)
        self.api.record(f"{self.path}/transactions", headers={"Idempotency-Key": self.name}, method="POST", body=LARGE)


class Losses(Area):
    """Filled in the past. The root key of its secret is then lost, and the policy purges its deleted config."""

    def fill(self) -> None:
        self.put("db", {"password": "lost"}, secrets=["/password"])
        self.put("purged", 1)
        self.send("DELETE", f"{CONFIGS}/purged", None, ANY)
        self.send("PUT", "/purge-policy", {"after_days": 1})

    def record(self) -> None:
        self.api.record(f"{self.path}{CONFIGS}/db?reveal=true")
        self.api.record(f"{self.path}{CONFIGS}/db/history/1?reveal=true", status=409)
        self.api.record(f"{self.path}{CONFIGS}/purged/history", status=404)
