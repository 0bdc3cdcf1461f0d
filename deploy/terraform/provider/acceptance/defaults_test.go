package acceptance

import "testing"

const prodPolicy = "environments/prod/policy"

func TestProductionIsProtectedFromItsCreation(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	w.send("POST /projects", `{"name": "PROJECT"}`)
	w.write(block("environment", "prod", `name = "prod" # protected`),
		block("environment", "live", `name = "live"`, "unprotected = true # declined"),
		prodConfig("read", "1", "depends_on = [guardian_environment.prod]"))
	w.converge()
	w.has(prodPolicy, "by_name", "true")
	w.has("environments/live/policy", "code", "policy_not_found")
	w.has("changes/1", "code", "change_not_found")

	source := w.source
	w.edit("# protected", "\nunprotected = true")
	w.plan().exits(1, "guardian policy delete prod")
	w.write(source)
	w.edit("unprotected = true # declined", "")
	w.apply().exits(0, "only a guardian_policy protects it")

	w.startReader()
	w.edit("jsonencode(1)", "jsonencode(2)")
	w.apply().exits(1, "change request 1 is rolling out")
	w.has("environments/prod/configs/read", "content", "1")
}

func TestAPolicyReplacesTheProtectionByName(t *testing.T) {
	w := newProject(t)
	w.write(block("policy", "it", `environment = "prod"`, "approvals = 0",
		"min_plan = jsonencode({ stages = [{ bake_seconds = 5 }] })"))
	w.converge()
	w.has(prodPolicy, "by_name", "")
	w.has(prodPolicy, "min_plan.stages.0.bake_seconds", "5")
}

func TestAnExceptionSkipsTheRolloutOnlyIfItSaysSo(t *testing.T) {
	w := newProject(t)
	w.write(block("policy", "it", `environment = "prod"`, "approvals = 0",
		`min_plan = jsonencode({ stages = [{ bake_seconds = 0 }], untested = "allow" })`,
		`exceptions = jsonencode([{ keys = ["a"] }, { keys = ["b"], rollout = true }, { keys = ["c"], rollout = false }])`))
	w.converge()
	w.has(prodPolicy, "exceptions.0.rollout", "")
	w.has(prodPolicy, "exceptions.2.rollout", "false")

	w.edit(", rollout = false", "")
	w.converge(waiting)
	w.has(prodPolicy, "exceptions.2.rollout", "")
}

func TestAHazardIsRefusedUntilItIsAllowed(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `{ password = "otter-by-the-river" }`, "# allow"))
	w.apply().exits(1, "/password", "secrets_wo", `allow = ["plaintext"]`)
	w.has(db, "code", "config_not_found")

	w.edit("# allow", `allow = ["unknown_keyword"]`)
	w.plan().exits(1, "no hazard of this resource")
	w.edit("unknown_keyword", "plaintext")
	w.converge()
	w.has(db, "content.password", "otter-by-the-river")

	w.edit(`allow = ["plaintext"]`, "")
	w.converge()
	w.has(db, "version", "1")
}

func TestADeletionThatLeavesAFragmentMustBeAllowed(t *testing.T) {
	w := newProject(t)
	w.write(block("config", "db", `environment = "default"`, `key = "db"`, "content = jsonencode({ pool = 5 })", "# allow"))
	w.apply().exits(0)
	w.send("PUT "+db+"?overwrite=true", `{"content": {"url": "b"}, "mode": "merge"}`)
	w.apply("-destroy").exits(1, "Cannot delete", `allow = ["fragment"]`)
	w.has(db, "content.pool", "5")

	w.edit("# allow", `allow = ["fragment"]`)
	w.converge()
	w.apply("-destroy").exits(0)
	w.has(db, "content", `{"url":"b"}`)
}

func TestANewKeyForPercentagesMustBeAllowed(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("cart", plainFlag, `schema = "guardian.flag"`, "# allow"))
	w.edit(" })", `, targeting = { fractional = [["on", 25], ["off", 75]] } })`)
	w.converge()

	w.edit(`key = "cart"`, `key = "basket"`)
	w.apply().exits(1, "nothing is deleted", `allow = ["new_buckets"]`)
	w.has(cart, "version", "1")

	w.edit("# allow", `allow = ["new_buckets"]`)
	w.converge()
	w.has(cart, "code", "config_not_found")
}

func TestALimitEndsWithItsAttribute(t *testing.T) {
	w := allKinds(t)
	const limit = "environments = [guardian_environment.it.name]\n"
	const prefixes, events = `key_prefixes = ["first"]`, `events  = ["contract.delete", "alert.*"]`
	w.edit(prefixes, limit+prefixes)
	w.edit(events, limit+events)
	w.converge()
	w.has("members/group:PROJECT", "environments.0", "prod")
	w.has("webhooks/1", "environments.0", "prod")

	w.edit(limit+prefixes, "")
	w.edit(limit+events, "")
	w.converge()
	for _, member := range []string{"environments.0", "key_prefixes.0"} {
		w.has("members/group:PROJECT", member, "")
	}
	for _, member := range []string{"environments.0", "events.0"} {
		w.has("webhooks/1", member, "")
	}
}

func TestATrustRuleWithoutAnOwnerMustSaySo(t *testing.T) {
	w := newProject(t)
	w.write(block("trust_rule", "ci", `name = "ci"`, `issuer = "https://ci.example.org"`,
		`claims = { repository = "shop*" }`, `permissions = ["config:document:read"]`, "# owner"))
	w.plan().exits(1, "any_owner")

	w.edit("# owner", "any_owner = true")
	w.converge()
	w.has("trust-rules/ci", "claims.repository", "shop*")
}

func TestARevocationNamesWhatTheKeyHasCreated(t *testing.T) {
	w := newProject(t)
	w.write(block("api_key", "it", `name = "maker"`, `permissions = ["config:document:read", "project:key:write"]`))
	w.apply().exits(0)
	secret := w.state().at("resources.0.instances.0.attributes.secret")
	child := w.sendAs(secret, "POST api-keys", `{"name": "child", "permissions": ["config:document:read"]}`).at("id")

	w.apply("-destroy").exits(0, "stays valid", child)
	w.has("api-keys", "items.0.id", child)
	w.has("api-keys", "items.1", "")
}
