package acceptance

import "testing"

func TestAnAPIKeyOutlastsATypingMistake(t *testing.T) {
	w := newProject(t)
	w.send("PUT "+db+"?overwrite=true", `{"content": 1}`)
	w.write(block("api_key", "it", `name = "app"`, `permissions = ["config:document:read"]`, `environments = ["prod"]`))
	w.apply().exits(0)
	secret := w.state().at("resources.0.instances.0.attributes.secret")

	w.edit(`read"]`, `read", "config:secrets:read"]`)
	w.apply().exits(1, "not a known permission: `config:secrets:read`")
	w.edit(`"app"`, "terraform_data.name.output")
	w.write(w.source, `resource "terraform_data" "name" { input = "other" }`)
	w.apply().exits(1, "nothing is deleted", "config:secrets:read")

	w.edit("terraform_data.name.output", `"app"`)
	w.edit("config:secrets:read", "config:secret:read")
	w.converge()
	w.has("api-keys", "items.0.permissions", `["config:document:read","config:secret:read"]`)
	w.sendAs(secret, "GET "+db, "")

	w.edit(`["prod"]`, `["prdo"]`)
	w.plan().exits(2, "revokes its secret", "gives no access: environment prdo")
	w.edit(`["prdo"]`, "[\"prod\"]\nlifecycle { create_before_destroy = true }")
	w.converge("-replace=guardian_api_key.it")
	w.edit(`"config:document:read", `, "")
	w.converge()
	w.has("api-keys", "items.0.permissions", `["config:secret:read"]`)
	w.has("api-keys", "items.1", "")

	w.write(w.source, block("api_key", "expired", `name = "old"`, `permissions = ["config:document:read"]`, `expires_at = "2020-01-01T00:00:00Z"`))
	w.plan().exits(2, "expires_at has passed")
	w.apply("-destroy").exits(0)
	w.has("api-keys", "items", "[]")
}

func TestNothingIsDeletedForASuccessorThatCannotBeCreated(t *testing.T) {
	w := allKinds(t)
	w.write(w.source, block("environment", "spare", `name = "spare"`, "depends_on = [guardian_project.it]"))
	w.apply().exits(0)
	w.send("PUT environments/prod/configs/taken?overwrite=true", `{"content": 1}`)
	source := w.source

	// Each call has mistakes in resources that do not depend on each other.
	check := func(edits map[string]string, phrases ...string) {
		t.Helper()
		w.write(source)
		for old, replacement := range edits {
			w.edit(old, replacement)
		}
		w.apply().exits(1, phrases...)
	}
	check(map[string]string{
		`"web/db"`:          `"taken"`,
		`"group:PROJECT"`:   `"group:nobody"`,
		"2090-01-01":        "2020-01-01",
		"environments = []": `environments = ["prdo"]`,
		`name = "spare"`:    "name = \"other\"\nbase = \"defualt\"",
	}, "prod/taken already exists", "group_not_found", "expires_at: must be in the future", "environment prdo", "environment defualt")
	check(map[string]string{
		"environment = guardian_environment.it.name": `environment = "prdo"`,
		"project = guardian_project.it.name\n  url":  "project = \"missing\"\n  url",
		"\"PROJECT\"\n  description":                 "\"PROJECT-new\"\n  description",
		"project:project:read":                       "project:projects:read",
	}, "Cannot replace guardian_config", "Cannot replace guardian_policy", "Cannot replace guardian_webhook", "Cannot replace guardian_role")
	check(map[string]string{
		`"web/db"`:                `"web/new"`,
		"guardian_schema.it.name": `"missing"`,
		`name = "spare"`:          `name = "default"`,
	}, "unknown_schema", "/default already exists")

	w.write(source)
	w.plan().exits(0)

	w.edit("\"PROJECT\"\n  description", "\"PROJECT-new\"\n  description")
	w.converge()
	w.has("members/group:PROJECT", "role", w.project+"-new")
}

func TestARenamedBaseKeepsItsConfigs(t *testing.T) {
	w := newProject(t)
	w.write(block("environment", "it", `name = "common"`),
		block("config", "db", "environment = guardian_environment.it.name", `key = "db"`, `content = "1"`))
	w.apply().exits(0)
	w.send("PATCH environments/prod", `{"base": "common"}`)

	w.edit(`"common"`, `"shared"`)
	w.apply().exits(1, "it has configs", "environment_is_base")
	w.has(db, "content", "1")
}

func TestASuccessorMayNeedWhatThePlanCreates(t *testing.T) {
	w := newProject(t)
	resources := func(environment string) []string {
		return []string{
			block("config", "db", "environment = "+environment, `key = "db"`, `content = "1"`),
			block("trust_rule", "ci", `name = "ci"`, `issuer = "https://ci.example.org"`, `claims = { sub = "ci" }`,
				`permissions = ["config:document:read"]`, "environments = ["+environment+"]"),
		}
	}
	w.write(resources(`"prod"`)...)
	w.apply().exits(0)

	w.write(append(resources("guardian_environment.it.name"), block("environment", "it", `name = "live"`))...)
	w.converge()
	w.has("environments/live/configs/db", "content", "1")
	w.has("trust-rules/ci", "environments.0", "live")
}

func TestAPlanChecksRemovals(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", "{ on = false }"), block("schema", "it", `name = "any"`, `content = "true"`),
		block("policy", "it", `environment = "default"`, "approvals = 0"))
	w.apply().exits(0)
	w.send("POST environments", `{"name": "eu", "base": "prod"}`)
	w.send("PUT environments/eu/configs/db?overwrite=true", `{"content": {"url": "eu"}, "mode": "merge"}`)
	w.send("PUT environments/prod/configs/other?overwrite=true", `{"content": 1, "schema": {"name": "any"}}`)
	w.send("PUT environments/default/policy",
		`{"approvals": 0, "freezes": [{"from": "2090-01-01T00:00:00Z", "until": "2090-01-02T00:00:00Z", "reason": "sale"}]}`)

	w.edit(`key = "db"`, `key = "database"`)
	w.plan().exits(2, "can delete it only if", `allow = ["fragment"]`)
	w.write()
	w.plan().exits(2, `allow = ["fragment"]`, "schema_in_use", "also deletes its freezes")
}
