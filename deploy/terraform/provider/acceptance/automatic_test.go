package acceptance

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const automaticPolicy = `{"approvals": 0, "automatic": true, "min_plan": {
	"stages": [{"percent": 5, "bake_seconds": 1}, {"percent": 100, "bake_seconds": 1}], "guard_seconds": 3600, "untested": "allow"}}`

// startReader reports an instance in prod that reads the keys that begin with `read`. While the result is false, it
// takes no candidate, and so holds the rollouts.
func (w *workspace) startReader() *atomic.Bool {
	var takesCandidates atomic.Bool
	report := func() {
		var open struct {
			Items []struct {
				ID int `json:"id"`
			}
		}
		require(json.Unmarshal([]byte(w.get("changes?state=rolling").body), &open))
		var changes []string
		for _, request := range open.Items {
			if takesCandidates.Load() {
				changes = append(changes, fmt.Sprintf(`{"id": %d, "state": "applied"}`, request.ID))
			}
		}

		body := fmt.Sprintf(`{"boot_id": "first", "prefixes": ["read"], "applied_revision": %s, "changes": [%s]}`,
			w.get("environments/prod/configs").revision, strings.Join(changes, ","))
		if answer := w.request(w.cluster.key, "PUT environments/prod/instances/web-1", body); answer.status != http.StatusNoContent {
			w.Error(answer.body)
		}
	}

	report()
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-w.Context().Done():
				return
			case <-time.After(200 * time.Millisecond):
				report()
			}
		}
	}()
	w.Cleanup(func() { <-stopped })
	return &takesCandidates
}

func TestTwentyConfigsPassAnAutomaticPolicy(t *testing.T) {
	w := protectedProject(t, automaticPolicy)
	takesCandidates := w.startReader()
	// This key cannot read the policy.
	w.variables["GUARDIAN_TOKEN"] = w.send("POST api-keys",
		`{"name": "writer", "permissions": ["config:document:read", "config:document:write", "change:request:propose"]}`).at("key")
	w.intercept(func(response *http.Response) error {
		if strings.HasSuffix(response.Request.URL.Path, "/changes/9") {
			takesCandidates.Store(true)
		}
		return nil
	})

	w.write(block("config", "all", "count = 20", `environment = "prod"`, `content = "1"`,
		`key = "${count.index < 14 ? "read" : "other"}${count.index}"`))
	output := w.apply(waiting).exits(0, "20 added", "no instance reads")
	if strings.Count(output, "Warning:") != 1 || strings.Contains(output, "similar warning") {
		t.Fatal(output)
	}
	w.plan().exits(0)

	for number := 1; number <= 20; number++ {
		if request := fmt.Sprint("changes/", number); w.get(request).at("targets.0.name") == "read0" {
			w.has(request, "guard.state", "watching")
			w.send("POST "+request+"/undo", "")
		}
	}
	w.plan().exits(2, "1 to add, 0 to change")

	takesCandidates.Store(false)
	w.edit(`"1"`, `"2"`)
	w.intercept(nil)
	w.apply().exits(1, "is queued behind change request")
}

func TestAnAutomaticPolicyHasTheApplyWaitForLocksButNoGuard(t *testing.T) {
	w := protectedProject(t, automaticPolicy)
	takesCandidates := w.startReader()
	w.send("POST schemas", `{"name": "any", "schema": {}}`)
	schema := block("schema", "it", `name = "any"`, `content = jsonencode({ title = "new" })`)
	base := block("config", "base", `environment = "default"`, `key = "read"`, `content = "1"`, `schema = "any"`)
	w.write(base)
	w.apply().exits(1, "change request 1 is rolling out")

	w.file("import.tf", "import {\nto = guardian_schema.it\nid = \"PROJECT/any\"\n}")
	w.write(base, schema, prodConfig("read", "2"))
	output := w.apply().exits(1, "waits for the rollout of change request 1", "is queued behind change request")
	if strings.Contains(output, "will fail") {
		t.Fatal(output)
	}

	// Both requests start by themselves.
	takesCandidates.Store(true)
	w.awaitRequest("2", "applied")
	w.awaitRequest("3", "applied")
	w.converge()
	w.has("schemas/any", "schema.title", "new")
	w.has("environments/prod/configs/read", "content", "2")

	// A later apply meets its request during the guard.
	w.edit("jsonencode(2)", "jsonencode(3)")
	w.apply().exits(1, "change request 4 is rolling out")
	w.awaitRequest("4", "applied")
	w.converge()
	w.has("changes/4", "guard.state", "watching")
}

func TestOnlyAPolicyThatNamesAutomaticManagesIt(t *testing.T) {
	const policy = "environments/prod/policy"
	w := protectedProject(t, automaticPolicy)
	w.write("import {\nto = guardian_policy.it\nid = \"PROJECT/prod\"\n}",
		block("policy", "it", `environment = "prod"`, "approvals = 0 # automatic", `min_plan = jsonencode({
			stages = [{ percent = 5, bake_seconds = 1 }], guard_seconds = 3600, untested = "allow" })`))
	w.apply().exits(0, "1 imported, 0 added, 0 changed")
	w.edit("3600", "7200")
	w.converge()
	w.has(policy, "automatic", "true")

	w.edit("# automatic", "\nautomatic = false")
	w.converge()
	w.has(policy, "automatic", "")
	w.edit("automatic = false", "automatic = true")
	w.converge(waiting)
	w.has(policy, "automatic", "true")

	tightened := `{"approvals": 0, "automatic": false, "min_plan": ` + w.get(policy).at("min_plan") + `}`
	w.send("PUT "+policy, tightened)
	w.plan().exits(2, "automatic = false -> true")
	w.edit("automatic = true", "")
	w.converge()
	w.has(policy, "automatic", "")
}
