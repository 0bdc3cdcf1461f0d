package acceptance

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const preamble = `
terraform {
  required_providers {
    guardian = { source = "guardian.example/guardian/guardian" }
  }
}
variable "wait" { default = "0s" }
provider "guardian" { wait_timeout = var.wait }
`

// waiting is the argument with which an apply waits for its change requests.
const waiting = "-var=wait=3m"

var projectCount atomic.Int64

// workspace is a folder outside the checkout, with the name of a project. In its texts, PROJECT stands for that name.
type workspace struct {
	testing.TB
	cluster   *cluster
	folder    string
	project   string
	source    string
	variables map[string]string
}

func newWorkspace(t testing.TB) *workspace {
	w := &workspace{TB: t, cluster: shared, folder: t.TempDir(), project: fmt.Sprint("team", projectCount.Add(1))}
	w.variables = map[string]string{
		"HOME":                w.folder,
		"TF_CLI_CONFIG_FILE":  filepath.Join(w.folder, "tofurc"),
		"GUARDIAN_SERVER":     shared.nodes[0].url,
		"GUARDIAN_TOKEN_FILE": shared.keyFile(),
	}
	w.file("tofurc", fmt.Sprintf("provider_installation {\n filesystem_mirror { path = %q }\n}", os.Getenv("PROVIDER_MIRROR")))
	w.file("provider.tf", preamble)
	w.tofu("init").exits(0)
	return w
}

// newProject is a workspace whose project exists, with `prod` on the base `default`.
func newProject(t *testing.T) *workspace {
	t.Parallel()
	w := newWorkspace(t)
	w.send("POST /projects", `{"name": "PROJECT"}`)
	w.send("POST environments", `{"name": "prod", "base": "default"}`)
	return w
}

func (w *workspace) expand(text string) string {
	return strings.ReplaceAll(text, "PROJECT", w.project)
}

func (w *workspace) file(name, content string) {
	require(os.WriteFile(filepath.Join(w.folder, name), []byte(w.expand(content)), 0o600))
}

func (w *workspace) write(blocks ...string) {
	w.source = strings.Join(blocks, "\n")
	w.file("main.tf", w.source)
}

func (w *workspace) edit(old, replacement string) {
	w.Helper()
	if !strings.Contains(w.source, old) {
		w.Fatalf("the source lacks %s", old)
	}
	w.write(strings.ReplaceAll(w.source, old, replacement))
}

// block is a resource in the project.
func block(kind, name string, lines ...string) string {
	return fmt.Sprintf("resource \"guardian_%s\" %q {\nproject = \"PROJECT\"\n%s\n}", kind, name, strings.Join(lines, "\n"))
}

// prodConfig is a config in `prod`, whose content is an expression.
func prodConfig(key, content string, lines ...string) string {
	return block("config", key, append(lines, `environment = "prod"`, `key = "`+key+`"`, "content = jsonencode("+content+")")...)
}

// run is a process of tofu.
type run struct {
	testing.TB
	process *exec.Cmd
	output  bytes.Buffer
}

func (w *workspace) tofu(command string, arguments ...string) *run {
	arguments = append([]string{command, "-no-color", "-input=false"}, arguments...)
	r := &run{TB: w.TB, process: exec.CommandContext(w.Context(), "tofu", arguments...)}
	r.process.Dir = w.folder
	r.process.Stdout = &r.output
	r.process.Stderr = &r.output
	r.process.Cancel = func() error { return r.process.Process.Signal(os.Interrupt) }
	for name, value := range w.variables {
		r.process.Env = append(r.process.Env, name+"="+value)
	}
	require(r.process.Start())
	return r
}

func (w *workspace) apply(arguments ...string) *run {
	return w.tofu("apply", append([]string{"-auto-approve"}, arguments...)...)
}

// plan exits with 0 if it is empty, and with 2 if it has changes.
func (w *workspace) plan(arguments ...string) *run {
	return w.tofu("plan", append([]string{"-detailed-exitcode"}, arguments...)...)
}

// exits waits for the end, and demands the status and the phrases. It returns the output on one line.
func (r *run) exits(status int, phrases ...string) string {
	r.Helper()
	err := r.process.Wait()
	output := strings.Join(strings.Fields(r.output.String()), " ")
	isMissing := func(phrase string) bool { return !strings.Contains(output, phrase) }
	if r.process.ProcessState.ExitCode() != status || slices.ContainsFunc(phrases, isMissing) {
		r.Fatalf("expected status %d and %q, but got %v:\n%s", status, phrases, err, r.output.Bytes()[max(0, r.output.Len()-3000):])
	}
	return output
}

// converge applies without a warning that the result is in doubt, and demands an empty second plan.
func (w *workspace) converge(arguments ...string) {
	w.Helper()
	output := w.apply(arguments...).exits(0)
	if found := regexp.MustCompile(`(it was written, but|could not check|will fail unless it first removes).{0,200}`).FindString(output); found != "" {
		w.Fatal(found)
	}
	w.plan().exits(0)
}

func (w *workspace) state() reply {
	return reply{body: string(must(os.ReadFile(filepath.Join(w.folder, "terraform.tfstate"))))}
}

// request takes a method and a path, which is below the project unless it begins with a slash.
func (w *workspace) request(token, line, body string) reply {
	method, path, _ := strings.Cut(line, " ")
	header := http.Header{}
	if (method == "PATCH" || method == "DELETE") && strings.HasPrefix(path, "environments") {
		header.Set("If-Match", "*")
	}
	if !strings.HasPrefix(path, "/") {
		path = "/projects/PROJECT/" + path
	}
	return w.cluster.request(token, method, w.expand(path), w.expand(body), header)
}

func (w *workspace) sendAs(token, line, body string) reply {
	w.Helper()
	answer := w.request(token, line, body)
	if answer.status >= 300 {
		w.Fatalf("%s: %s", line, answer.body)
	}
	return answer
}

func (w *workspace) send(line, body string) reply {
	w.Helper()
	return w.sendAs(w.cluster.key, line, body)
}

func (w *workspace) get(path string) reply {
	return w.request(w.cluster.key, "GET "+path, "")
}

func (w *workspace) equal(got, wanted string) {
	w.Helper()
	if got != wanted {
		w.Fatalf("got %.500q, expected %.500q", got, wanted)
	}
}

// has demands a value of the server.
func (w *workspace) has(path, member, wanted string) {
	w.Helper()
	w.equal(w.get(path).at(member), wanted)
}

func (w *workspace) until(what string, condition func() bool) {
	w.Helper()
	for deadline := time.Now().Add(eventually); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			w.Fatal("timed out waiting for " + what)
		}
	}
}

func (w *workspace) awaitRequest(number, state string) {
	w.Helper()
	w.until("request "+number+" to be "+state, func() bool { return w.get("changes/"+number).at("state") == state })
}

func (w *workspace) approve(number string) {
	w.Helper()
	w.awaitRequest(number, "open")
	w.sendAs(approver(), "POST changes/"+number+"/approvals", `{"digest": "`+w.get("changes/"+number).at("digest")+`"}`)
}

// approveAndAwait waits until the request, which starts by itself, is applied.
func (w *workspace) approveAndAwait(number string) {
	w.Helper()
	w.approve(number)
	w.awaitRequest(number, "applied")
}

// intercept shows the provider's responses to a function. If that returns an error, the provider gets a 502 instead.
func (w *workspace) intercept(inspect func(*http.Response) error) {
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(w.cluster.nodes[0].url)))
	proxy.ModifyResponse = inspect
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	server := httptest.NewServer(proxy)
	w.Cleanup(server.Close)
	w.variables["GUARDIAN_SERVER"] = server.URL
}

// applyUntilWaiting returns once the provider polls a change request.
func (w *workspace) applyUntilWaiting() *run {
	w.Helper()
	var isPolling atomic.Bool
	w.intercept(func(response *http.Response) error {
		isPolling.CompareAndSwap(false, response.Request.URL.Query().Has("brief"))
		return nil
	})
	running := w.apply(waiting)
	w.until("the provider's wait", isPolling.Load)
	return running
}
