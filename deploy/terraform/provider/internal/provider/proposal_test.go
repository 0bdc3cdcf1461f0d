package provider

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"guardian.example/terraform-provider-guardian/internal/client"
)

// checkAwait follows a rollout whose guard has these states, one for each reading. It must succeed at the last one.
func checkAwait(t *testing.T, isAutomatic bool, atStart string, states []string, warns bool) {
	t.Helper()
	readings := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		state := states[min(readings, len(states)-1)]
		readings++
		fmt.Fprintf(w, `{"id": 7, "state": "applied", "applied_revision": 12, "rollout": {"at_start": [%s]}, "guard": {"state": %q}}`,
			atStart, state)
	}))
	defer server.Close()
	variables := map[string]string{"GUARDIAN_SERVER": server.URL, "GUARDIAN_TOKEN": "key"}
	connection, err := client.FromVariables(func(name string) string { return variables[name] })
	if err != nil {
		t.Fatal(err)
	}

	var diagnostics diag.Diagnostics
	o := operation{
		cluster:     &cluster{client: connection, waitTimeout: 5 * time.Second},
		ctx:         t.Context(),
		diagnostics: &diagnostics,
		project:     "shop",
	}
	request := changeRequest{ID: 7, State: "rolling"}
	request.Impact.Automatic = isAutomatic
	if err := o.await(request); err != nil || readings != len(states) || o.outcome != (outcome{request: 7, revision: 12}) {
		t.Error(err, readings, o.outcome)
	}
	if strings.Contains(fmt.Sprint(diagnostics.Warnings()), "only a restart tests it") != warns {
		t.Error(diagnostics)
	}
}

func TestAnApplyDoesNotWaitForARestartAndWarns(t *testing.T) {
	const key = `{"environment": "prod", "key": "db"}`
	checkAwait(t, true, key, []string{"waiting"}, true)
	checkAwait(t, false, "", []string{"waiting"}, true)
	checkAwait(t, false, key, []string{"watching", "waiting"}, true)
	checkAwait(t, true, key, []string{"watching"}, true)
	checkAwait(t, true, "", []string{"watching"}, false)
	checkAwait(t, false, key, []string{"watching", "passed"}, false)
}
