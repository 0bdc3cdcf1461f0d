package acceptance

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

const webDB = "environments/prod/configs/web%2Fdb"

func allKinds(t *testing.T) *workspace {
	t.Parallel()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)

	w := newWorkspace(t)
	w.send("PUT /groups/PROJECT", `{"display_name": "Team"}`)
	w.write(string(must(os.ReadFile("testdata/all.tf"))))
	w.edit("RECEIVER", receiver.URL)
	return w
}

func (w *workspace) hasEverywhere(word string) {
	w.Helper()
	w.has("/projects/PROJECT", "display_name", word)
	w.has("environments/prod", "description", word)
	w.has("/roles/PROJECT", "description", word)
	w.has("members/group:PROJECT", "key_prefixes.0", word)
	w.has("trust-rules/ci", "claims.sub", word)
	w.has("schemas/db", "schema.title", word)
	w.has(webDB, "content.host", word)
	w.equal(filepath.Base(w.get("webhooks/1").at("url")), word)
}

func TestAllKindsAreCreatedImportedUpdatedAndDestroyed(t *testing.T) {
	w := allKinds(t)
	w.converge()
	w.hasEverywhere("first")
	w.has("trust-rules/ci", "environments", "[]")
	w.has(webDB, "content.id", "9007199254740993")
	key := w.get("api-keys").at("items.0.id")

	w.edit("1.0", "10e-1")
	w.edit(`"z", "b"`, `"b", "z"`)
	w.edit("01:00:00+01:00", "02:00:00+02:00")
	w.plan().exits(0)

	require(os.Remove(filepath.Join(w.folder, "terraform.tfstate")))
	w.apply().exits(1, "already exists", "tofu import ADDRESS "+w.project)
	for kind, id := range map[string]string{
		"project": "", "environment": "/prod", "policy": "/prod", "role": "", "member": "/group:PROJECT",
		"api_key": "/" + key, "trust_rule": "/ci", "webhook": "/1", "schema": "/db", "config": "/prod/web/db",
	} {
		w.file(kind+".tf", fmt.Sprintf("import {\nto = guardian_%s.it\nid = \"PROJECT%s\"\n}", kind, id))
	}
	w.apply().exits(0, "10 imported, 0 added, 0 changed, 0 destroyed")

	w.send("PATCH /projects/PROJECT", `{"retention": {"versions": 5000}}`)
	w.edit("first", "second")
	w.converge()
	w.hasEverywhere("second")
	w.has("/projects/PROJECT", "retention.versions", "5000")
	w.has("api-keys", "items.0.id", key)

	w.apply("-destroy").exits(0)
	w.has("/projects/PROJECT", "code", "project_not_found")
	w.has("/roles/PROJECT", "code", "role_not_found")
}

func TestOutsideChangesStopASavedPlanAndShowAsDrift(t *testing.T) {
	w := allKinds(t)
	w.apply().exits(0)
	w.edit(`description = "first"`, `description = "second"`)
	w.plan("-out=saved").exits(2)
	w.send("PUT /roles/PROJECT", `{"description": "outside", "permissions": ["config:document:read"]}`)
	w.send("PATCH environments/prod", `{"description": "outside"}`)
	w.apply("saved").exits(1, "Cannot update guardian_role", "Cannot update guardian_environment", "changed since the plan")
	w.has("/roles/PROJECT", "description", "outside")
	w.has("environments/prod", "description", "outside")

	key := w.get("api-keys").at("items.0.id")
	w.send("POST api-keys/"+key+"/rotate", "")
	w.send("PATCH /projects/PROJECT", `{"display_name": "outside"}`)
	w.send("PUT members/group:PROJECT", `{"role": "admin"}`)
	w.send("DELETE trust-rules/ci", "")
	w.send("PATCH webhooks/1", `{"format": "slack"}`)
	w.send("PUT "+webDB+"?overwrite=true", `{"content": {"host": "first", "n": 1, "id": 9007199254740992}}`)
	w.edit(`"second"`, `"first"`)
	w.apply().exits(0, `"rotated" -> "active"`, "2 added, 6 changed, 1 destroyed")
	w.hasEverywhere("first")
	w.has("api-keys/"+key, "code", "api_key_not_found")
	w.sendAs(w.state().at("resources.0.instances.0.attributes.secret"), "GET "+webDB, "")

	w.send("DELETE api-keys/"+w.get("api-keys").at("items.0.id"), "")
	w.plan().exits(2, "1 to add, 0 to change")
}

func TestAPolicyKeepsItsFreezesAndUsesThePlannedVersion(t *testing.T) {
	w := newProject(t)
	w.write(block("policy", "it", `environment = "prod"`, "approvals = 0"))
	w.apply().exits(0)

	w.edit("approvals = 0", `approvals = 1
		min_plan = jsonencode({ stages = [{ selector = { zone = "a" }, bake_seconds = 5 }], signals = true })
		weekly_freezes = jsonencode([{ from = "Friday 16:00", until = "fri 17:00", time_zone = "utc", reason = "tea" }])`)
	w.plan("-out=saved").exits(2)
	w.send("PUT environments/prod/policy",
		`{"approvals": 0, "freezes": [{"from": "2090-01-01T00:00:00Z", "until": "2090-01-02T00:00:00Z", "reason": "sale"}]}`)
	w.apply("saved").exits(1, "changed since the plan", "version_conflict")

	w.converge()
	w.has("environments/prod/policy", "freezes.0.reason", "sale")
	w.has("environments/prod/policy", "weekly_freezes.0.from", "fri 16:00")

	w.edit("signals", "signal")
	w.plan().exits(1, "unknown_field")
}

func TestAPolicyIgnoresOnlyTheRoutesOfItsResource(t *testing.T) {
	w := newProject(t)
	const routes = `, ignore_routes = ["job", "GET /a,<b>"]`
	w.write(block("policy", "it", `environment = "prod"`, "approvals = 0",
		`min_plan = jsonencode({ stages = [{ bake_seconds = 5 }]`+routes+` })`))
	w.converge()
	w.has("environments/prod/policy", "min_plan.ignore_routes.0", "GET /a,<b>")

	w.edit(routes, "")
	w.converge()
}

func TestAPolicyFollowsOnlyTheEnvironmentsOfItsResource(t *testing.T) {
	w := newProject(t)
	const policy, after = "environments/prod/policy", "after = [guardian_environment.it.name]"
	w.write(block("environment", "it", `name = "staging"`), block("policy", "it", `environment = "prod"`, "approvals = 0", after))
	w.converge()
	w.has(policy, "after", `["staging"]`)

	require(os.Remove(filepath.Join(w.folder, "terraform.tfstate")))
	for kind, id := range map[string]string{"environment": "staging", "policy": "prod"} {
		w.file(kind+".tf", fmt.Sprintf("import {\nto = guardian_%s.it\nid = \"PROJECT/%s\"\n}", kind, id))
	}
	w.apply().exits(0, "2 imported, 0 added, 0 changed")

	w.send("PUT "+policy, `{"approvals": 0, "after": ["default", "staging"]}`)
	w.apply().exits(0, `- "default"`, "1 changed")
	w.has(policy, "after", `["staging"]`)

	w.edit(after, `after = ["missing"]`)
	w.plan().exits(1, "does not exist")

	w.edit(`after = ["missing"]`, "# none")
	w.converge()
	w.has(policy, "after", "")

	w.edit("# none", "after = []")
	w.converge()
}

func TestAnAPIKeyHasPermissionsOrIsThatOfAMonitor(t *testing.T) {
	w := newProject(t)
	const permissions = `permissions = ["config:document:read"]`
	w.write(block("api_key", "it", `name = "alerts"`, `environments = ["prod"]`, "monitor = true"))
	w.converge()
	w.has("api-keys", "items.0.monitor", "true")

	require(os.Remove(filepath.Join(w.folder, "terraform.tfstate")))
	w.file("import.tf", "import {\nto = guardian_api_key.it\nid = \"PROJECT/"+w.get("api-keys").at("items.0.id")+"\"\n}")
	w.apply().exits(0, "1 imported, 0 added, 0 changed")
	require(os.Remove(filepath.Join(w.folder, "import.tf")))

	w.edit("monitor = true", "monitor = true\n"+permissions)
	w.plan().exits(1, "either permissions or monitor")

	w.edit("monitor = true", "")
	w.apply().exits(0, "1 added, 0 changed, 1 destroyed")
	w.has("api-keys", "items.0.monitor", "")

	w.edit(permissions, "")
	w.plan().exits(1, "either permissions or monitor")
}

func TestForceDestroy(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	w.write("resource \"guardian_project\" \"it\" {\nname = \"PROJECT\"\nforce_destroy = false # project\n}",
		block("environment", "it", `name = "prod"`, "force_destroy = false # prod", "depends_on = [guardian_project.it]"))
	w.apply().exits(0)
	w.send("PUT "+db+"?overwrite=true", `{"content": {"a": 1}}`)
	w.send("PUT environments/default/configs/db?overwrite=true", `{"content": {}}`)
	w.apply("-destroy").exits(1, "force_destroy = true", "environment_not_empty")

	w.edit("false # prod", "true")
	w.apply().exits(0)
	w.send("POST environments", `{"name": "child", "base": "prod"}`)
	w.apply("-destroy").exits(1, "base of child")
	w.has(db, "content.a", "1")

	w.send("PATCH environments/child", `{"base": "default"}`)
	w.send("PUT environments/child/configs/db?overwrite=true", `{"content": null, "mode": "hide"}`)
	w.apply("-destroy").exits(1, "force_destroy = true", "project_not_empty")
	w.has("environments/prod", "code", "environment_not_found")
	// prod is protected by its name, so emptying it took a request.
	w.has("changes/1", "state", "applied")

	w.edit("false # project", "true")
	w.apply().exits(0, "1 added, 1 changed")
	w.send("PUT environments/child/policy", `{"approvals": 1}`)
	w.apply("-destroy").exits(1, "deleted 0 of 2 configs", "change request 2 needs")
	running := w.apply(waiting, "-destroy")
	w.approve("2")
	w.approve("3")
	running.exits(0)
	w.has("/projects/PROJECT", "code", "project_not_found")
}
