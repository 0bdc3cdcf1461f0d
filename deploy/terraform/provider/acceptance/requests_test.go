package acceptance

import (
	"net/url"
	"os"
	"testing"
)

func protectedProject(t *testing.T, policy string) *workspace {
	w := newProject(t)
	w.send("PUT environments/prod/policy", policy)
	return w
}

func TestLaterAppliesFindTheirRequests(t *testing.T) {
	w := protectedProject(t, `{"approvals": 1}`)
	// Without config:secret:read, the server cannot confirm that a secret is unchanged.
	w.variables["GUARDIAN_TOKEN"] = w.send("POST api-keys",
		`{"name": "proposer", "permissions": ["config:document:read", "change:request:propose"]}`).at("key")
	w.writeSecretDB("first")
	w.apply().exits(1, "change request 1 needs 1 approval", "/changes/1")
	w.equal(w.state().at("resources.0.instances.0"), "")
	w.apply().exits(1, "change request 1 needs 1 approval")
	w.approveAndAwait("1")
	w.converge()

	w.variables["TF_VAR_password"] = "second"
	w.edit("version = 1", "version = 2")
	w.apply().exits(1, "change request 2 needs")
	w.equal(w.state().at("resources.0.instances.0.attributes.secrets_wo_version"), "1")
	w.approveAndAwait("2")
	w.converge()
	w.has(db+"?reveal=true", "content.password", "second")

	// Request 2 has the same marker as request 4, and request 1 as request 6.
	w.edit(`"one"`, `"two"`)
	w.apply().exits(1, "change request 3 needs")
	w.approveAndAwait("3")
	w.edit(`"two"`, `"one"`)
	w.apply().exits(1, "change request 4 needs")
	w.has("changes/4", "message", w.get("changes/2").at("message"))

	w.apply("-destroy").exits(1, "withdrew change request 4", "change request 5 needs")
	w.equal(w.state().at("resources.0.name"), "db")
	w.approveAndAwait("5")
	w.writeSecretDB("first")
	w.apply().exits(1, "change request 6 needs")
}

func TestRequestsThatEndOrAreNoLongerWanted(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `"one"`))
	w.apply().exits(0)
	w.send("PUT environments/prod/policy", `{"approvals": 1}`)

	w.edit(`"one"`, `"two"`)
	running := w.applyUntilWaiting()
	w.sendAs(approver(), "POST changes/1/reject?message=too+risky", "")
	running.exits(1, "change request 1 was rejected: too risky")

	running = w.applyUntilWaiting()
	require(running.process.Process.Signal(os.Interrupt))
	running.exits(1, "although change request 1 was rejected", "change request 2 needs 1 approval. The wait was interrupted")

	w.edit(`"two"`, `"one"`)
	w.plan().exits(2, "guardian change withdraw 2")

	w.edit(`"one"`, `"three"`)
	running = w.applyUntilWaiting()
	w.has("changes/2", "state", "withdrawn")
	w.send("PUT "+db+"?overwrite=true&emergency=outage", `{"content": "outside"}`)
	running.exits(1, "change request 3 is stale", "emergency")

	running = w.applyUntilWaiting()
	w.send("POST changes/4/withdraw", "")
	running.exits(1, "change request 4 was withdrawn")
	w.has(db, "content", "outside")
}

func TestAWaitingRequestOverwritesNoNewerChange(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `{ host = "one", pool = 1 }`))
	w.apply().exits(0)
	w.send("PUT environments/prod/policy", `{"approvals": 1}`)
	changeByHand := func(number, content string) {
		t.Helper()
		w.send("PUT "+db+"?overwrite=true&apply=when_ready", `{"content": `+content+`}`)
		w.approveAndAwait(number)
	}

	w.edit(`"one"`, `"two"`)
	running := w.applyUntilWaiting()
	changeByHand("2", `{"host": "one", "pool": 2}`)
	w.approve("1")
	running.exits(1, "change request 1 was applied, but the server differs from the plan in content")
	w.has(db, "content", `{"host":"two","pool":2}`)

	running = w.applyUntilWaiting()
	changeByHand("4", `{"host": "two", "pool": 3}`)
	running.exits(1, "change request 3 is stale: "+w.get("changes/3").at("overtaken_by.detail"), "/pool")
	w.has(db, "content.pool", "3")
}

func TestARequestOfAnOlderProviderIsStarted(t *testing.T) {
	w := protectedProject(t, `{"approvals": 1}`)
	w.write(prodConfig("db", "1"))
	w.apply().exits(1, "change request 1 needs")
	w.send("POST changes/1/withdraw", "")
	w.send("PUT "+db+"?overwrite=true&propose=true&message="+url.QueryEscape(w.get("changes/1").at("message")), `{"content": 1}`)

	running := w.applyUntilWaiting()
	w.approve("2")
	running.exits(0, "1 added")
	w.has("changes/3", "code", "change_not_found")
}

func TestARevertedConfigEndsItsRequest(t *testing.T) {
	w := protectedProject(t, `{"approvals": 1}`)
	w.write(prodConfig("db", `"one"`))
	w.apply().exits(1, "change request 1 needs")
	w.approveAndAwait("1")
	w.converge()

	w.edit(`"one"`, `"two"`)
	w.apply().exits(1, "change request 2 needs")
	w.edit(`"two"`, `"one"`)
	w.converge()
	w.has("changes/2", "state", "withdrawn")
}

func TestARevertDuringARolloutIsNoSuccess(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `"one"`))
	w.apply().exits(0)
	w.send("PUT environments/prod/policy", `{"approvals": 0, "automatic": false, "min_plan": {"stages": [{"bake_seconds": 3600}]}}`)

	w.edit(`"one"`, `"two"`)
	w.apply().exits(1, "change request 1 is rolling out")
	w.edit(`"two"`, `"one"`)
	w.apply().exits(1, "change request 1 is rolling out other content")
	w.send("POST changes/1/abort?message=reverted", "")
	w.plan().exits(0)
}

func TestAFreezeHoldsTheRequest(t *testing.T) {
	w := protectedProject(t, `{"approvals": 0, "freezes": [{"from": "2020-01-01T00:00:00Z", "until": "2090-01-01T00:00:00Z", "reason": "sale"}]}`)
	w.write(prodConfig("db", "1"))
	w.apply().exits(1, "change request 1 waits for a freeze that ends at 2090")
	w.has(db, "code", "config_not_found")
}

func TestACopiedMarkerIsNoSuccess(t *testing.T) {
	w := protectedProject(t, `{"approvals": 1}`)
	w.write(prodConfig("db", `"wanted"`))
	w.apply().exits(1, "change request 1 needs")
	copied := "PUT " + db + "?overwrite=true&propose=true&message=" + url.QueryEscape(w.get("changes/1").at("message"))
	w.send("POST changes/1/withdraw", "")

	w.sendAs(approver(), copied, `{"content": "other"}`)
	w.apply().exits(1, "change request 2 stays open", "change request 3 needs")

	w.send(copied+"&apply=when_ready", `{"content": "other"}`)
	w.approveAndAwait("4")
	w.apply().exits(1, "change request 4 was applied, but the server differs from the plan in content")
	w.equal(w.state().at("resources.0.instances.0"), "")
}

func TestSeveralConfigsRollOutInOneApply(t *testing.T) {
	w := protectedProject(t, `{"approvals": 1, "automatic": false, "min_plan": {"stages": [{"bake_seconds": 0}], "guard_seconds": 1, "untested": "allow"}}`)
	w.writeSecretDB("first", prodConfig("a", "1"), prodConfig("b", "2"))
	running := w.apply(waiting)
	numbers := []string{"3", "2", "1"}
	for _, number := range numbers {
		w.approve(number)
	}
	running.exits(0, "3 added")
	for _, number := range numbers {
		w.has("changes/"+number, "guard.state", "passed")
	}
	w.plan().exits(0)
}

func TestAnAbortedRolloutIsAnError(t *testing.T) {
	w := newProject(t)
	w.writeSecretDB("first")
	w.apply().exits(0)
	w.send("PUT environments/prod/policy", `{"approvals": 0, "automatic": false, "min_plan": {"stages": [{"bake_seconds": 3600}]}}`)

	w.edit(`"one"`, `"two"`)
	w.apply().exits(1, "change request 1 is rolling out")
	running := w.applyUntilWaiting()
	w.send("POST changes/1/abort?message=errors+rise", "")
	running.exits(1, "change request 1 was aborted: errors rise")
	w.has("changes/2", "code", "change_not_found")
	w.has(db, "content.host", "one")
	w.equal(w.state().at("resources.0.instances.0.attributes.content"), `{"host":"one"}`)
}

func TestAGuardIsAwaitedAcrossApplies(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `"one"`))
	w.apply().exits(0)
	w.send("PUT environments/prod/policy",
		`{"approvals": 0, "automatic": false, "min_plan": {"stages": [{"bake_seconds": 0}], "guard_seconds": 3600, "untested": "allow"}}`)

	check := func(number string, blocks ...string) {
		t.Helper()
		w.write(blocks...)
		w.apply().exits(1, "change request "+number+" is")
		w.awaitRequest(number, "applied")
		w.apply().exits(1, "change request "+number+" is applied, but guarded")
		running := w.applyUntilWaiting()
		w.send("POST changes/"+number+"/undo", "")
		running.exits(1, "change request "+number+" was undone")
		w.has(db, "content", "one")
	}
	check("1", prodConfig("db", `"two"`))
	check("2")
	check("3", prodConfig("db", `"one"`), prodConfig("new", "1"))
}

func TestSchemasBasesAndPoliciesAreProposed(t *testing.T) {
	w := newProject(t)
	w.write(block("environment", "it", `name = "live"`, `base = "prod"`, "force_destroy = true"),
		block("schema", "it", `name = "db"`, `content = jsonencode({ title = "one" })`),
		block("policy", "it", `environment = "prod"`, "approvals = 1"))
	w.apply().exits(0)
	w.send("PUT environments/live/configs/db?overwrite=true", `{"content": 1, "schema": {"name": "db"}}`)
	w.send("PUT environments/live/policy", `{"approvals": 1}`)

	check := func(number, old, replacement string) {
		t.Helper()
		w.edit(old, replacement)
		running := w.apply(waiting)
		w.approve(number)
		running.exits(0, "1 changed")
	}
	check("1", `"one"`, `"two"`)
	w.has("schemas/db", "schema.title", "two")
	check("2", `base = "prod"`, "")
	w.has("environments/live", "base", "")
	check("3", "approvals = 1", "approvals = 0")
	w.has("environments/prod/policy", "approvals", "0")

	running := w.apply(waiting, "-destroy", "-target=guardian_environment.it")
	w.approve("4")
	w.approve("5")
	running.exits(0)
	w.has("environments/live", "code", "environment_not_found")
}
