package acceptance

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

func TestAFrozenAndAKilledNode(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	w.cluster = startCluster(3)
	defer w.cluster.stop()
	i := slices.IndexFunc(w.cluster.nodes, func(one node) bool { return one.isLeader })
	leader := w.cluster.nodes[i]
	others := slices.Delete(w.cluster.nodes, i, i+1)
	w.cluster.nodes = others
	w.variables["GUARDIAN_SERVER"] = leader.url + "," + others[0].url + "," + others[1].url
	w.variables["GUARDIAN_TOKEN"] = w.cluster.key

	w.write(`resource "guardian_project" "it" { name = "PROJECT" }`)
	require(syscall.Kill(leader.pid, syscall.SIGSTOP))
	w.apply().exits(0)
	w.has("/projects/PROJECT", "status", "active")

	w.write(w.source, block("environment", "it", `name = "prod"`))
	require(syscall.Kill(leader.pid, syscall.SIGKILL))
	w.converge()
	w.has("environments/prod", "name", "prod")
}

func TestLostResponsesLeaveNoDuplicates(t *testing.T) {
	w := allKinds(t)
	var answered sync.Map
	w.intercept(func(response *http.Response) error {
		request := response.Request
		if _, isRepeated := answered.LoadOrStore(request.Method+request.URL.String(), true); !isRepeated {
			return errors.New("lost")
		}
		return nil
	})

	// A role has no idempotency key.
	w.apply().exits(1, "Cannot create guardian_role", "may have taken effect")
	w.tofu("import", "guardian_role.it", w.project).exits(0)
	w.apply().exits(0, "1 added, 0 changed")
	w.hasEverywhere("first")
	w.has("api-keys", "items.1", "")
	w.has("webhooks", "items.1", "")
	w.sendAs(w.state().at("resources.0.instances.0.attributes.secret"), "GET "+webDB, "")
}

func TestRefusedReadsKeepTheState(t *testing.T) {
	w := allKinds(t)
	w.apply().exits(0)

	w.variables["GUARDIAN_TOKEN"] = w.send("POST api-keys", `{"name": "narrow", "environments": ["default"],
		"permissions": ["config:document:read", "project:environment:read"]}`).at("key")
	// Without references, a refusal does not keep the other resources from being read.
	w.edit("guardian_project.it.name", `"PROJECT"`)
	w.edit("guardian_role.it.name", `"PROJECT"`)
	w.edit("guardian_environment.it.name", `"prod"`)
	w.edit("guardian_schema.it.name", `"db"`)
	w.equal(fmt.Sprint(strings.Count(w.plan().exits(1), "(forbidden)")), "10")

	w.intercept(func(response *http.Response) error {
		response.StatusCode = http.StatusNotFound
		return nil
	})
	w.equal(fmt.Sprint(strings.Count(w.plan().exits(1), "Cannot read")), "10")
}

func TestAJobManagesOnlyItsFourKinds(t *testing.T) {
	w := allKinds(t)
	w.send("POST /projects", `{"name": "PROJECT"}`)
	encode := base64.RawURLEncoding.EncodeToString
	public, private, err := ed25519.GenerateKey(nil)
	require(err)
	issuer := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		claims := fmt.Appendf(nil, `{"iss": "http://%s", "aud": %q, "sub": "job", "iat": %d, "exp": %d}`,
			request.Host, request.FormValue("audience"), time.Now().Unix(), time.Now().Unix()+300)
		signed := encode([]byte(`{"alg": "EdDSA", "kid": "1"}`)) + "." + encode(claims)
		fmt.Fprintf(response, `{"value": "%s.%s"}`, signed, encode(ed25519.Sign(private, []byte(signed))))
	}))
	defer issuer.Close()

	platform := newWorkspace(t)
	platform.project = w.project
	platform.write(block("trust_rule", "it", `name = "job"`, `issuer = "`+issuer.URL+`"`, `claims = { sub = "job" }`,
		`keys = jsonencode({ keys = [{ kty = "OKP", crv = "Ed25519", kid = "1", x = "`+encode(public)+`" }] })`,
		regexp.MustCompile(`(?s)permissions = \[.*?\]`).FindString(string(must(os.ReadFile("../../../../docs/terraform.md"))))))
	platform.converge()
	require(os.Remove(filepath.Join(platform.folder, "terraform.tfstate")))
	platform.tofu("import", "guardian_trust_rule.it", w.project+"/job").exits(0)
	platform.apply().exits(0, "0 added, 1 changed, 0 destroyed")

	delete(w.variables, "GUARDIAN_TOKEN_FILE")
	w.variables["GUARDIAN_PROJECT"] = w.project
	w.variables["GUARDIAN_TRUST_RULE"] = "job"
	w.variables["ACTIONS_ID_TOKEN_REQUEST_URL"] = issuer.URL
	w.edit("guardian_project.it.name", `"PROJECT"`)
	w.edit("guardian_role.it.name", `"viewer"`)
	w.edit("approvals   = 0", "approvals = 1\ndepends_on = [guardian_config.it]")
	w.equal(fmt.Sprint(strings.Count(w.apply().exits(1), "(forbidden)")), "6")
	w.has(webDB, "updated_by", "api-key:"+w.get("trust-rules/job").at("id"))

	w.write()
	w.apply().exits(1, "change request 1 needs")
	w.approveAndAwait("1")
	w.apply().exits(0, "3 destroyed")
	w.has("environments/prod", "code", "environment_not_found")
}

func TestAnAliasReachesAnotherCluster(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	other := startCluster(1)
	defer other.stop()
	w.variables["GUARDIAN_TOKEN"] = shared.key

	w.write(fmt.Sprintf("provider \"guardian\" {\nalias = \"other\"\nserver = %q\ntoken_file = %q\n}", other.nodes[0].url, other.keyFile()),
		"resource \"guardian_project\" \"here\" {\nname = \"PROJECT\"\ndisplay_name = \"here\"\n}",
		"resource \"guardian_project\" \"there\" {\nprovider = guardian.other\nname = \"PROJECT\"\ndisplay_name = \"there\"\n}")
	w.converge()
	w.has("/projects/PROJECT", "display_name", "here")
	w.cluster = other
	w.has("/projects/PROJECT", "display_name", "there")
}
