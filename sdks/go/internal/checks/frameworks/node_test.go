// Package frameworks_test runs the README's lines with real routers and with grpc-go.
package frameworks_test

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"guardian.example/guardian"
)

// firstState offers the flag "cart" as a candidate, so that it is watched.
const firstState = `{"revision":5,"full":true,"candidates":[{"id":7,"put":[{"key":"cart",` +
	`"schema":{"name":"guardian.flag"},"content":{"variants":{"on":true},"defaultVariant":"on"}}]}]}`

type past struct {
	Successes, Failures int
	ClientErrors        int `json:"client_errors"`
}

type work struct {
	Started, Finished, Failed, Throttled int
	ClientErrors                         int `json:"client_errors"`
}

type report struct {
	Measures struct{ Work work }
	Routes   struct {
		Items []struct {
			Name, Flag, Variant string
			Past                past
			Run                 *struct {
				Kind    string
				Results int
			}
		}
	}
}

type node struct {
	asked  atomic.Value
	latest atomic.Pointer[report]
}

func open(t *testing.T) (*guardian.Client, *node) {
	n := &node{}
	n.asked.Store("")
	n.latest.Store(&report{})
	server := httptest.NewServer(n)
	t.Cleanup(server.Close)
	g, err := guardian.Open(t.Context(), guardian.Servers(server.URL), guardian.Project("shop"), guardian.Token("key"),
		guardian.CacheDir(t.TempDir()), guardian.Timeout(time.Minute), guardian.Logger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.Close() })
	return g, n
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		w.Header().Set("Content-Type", "text/event-stream")
		io.WriteString(w, "event: state\nid: 5\ndata: "+firstState+"\n\n")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
		return
	}

	var received report
	if json.NewDecoder(r.Body).Decode(&received) == nil {
		n.latest.Store(&received)
	}
	w.Header().Set("Guardian-Report-After-Ms", "100")
	w.Header().Set("Guardian-Routes", n.asked.Load().(string))
}

// hears asks for routes, and waits until they have these results. The name of a variant has three lines.
func (n *node) hears(t *testing.T, want map[string]past) {
	t.Helper()
	var numbers []string
	for name := range want {
		hash := fnv.New32a()
		io.WriteString(hash, name)
		numbers = append(numbers, fmt.Sprint(hash.Sum32()))
	}
	n.asked.Store(strings.Join(numbers, ","))

	eventually(t, func() any {
		listed, got := n.results(), map[string]past{}
		for name := range want {
			got[name] = listed[name]
		}
		return got
	}, want)
}

func eventually(t *testing.T, get func() any, want any) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !reflect.DeepEqual(get(), want); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("got %+v, want %+v", get(), want)
		}
	}
}

// results adds the latest run of each route to its past.
func (n *node) results() map[string]past {
	results := map[string]past{}
	for _, item := range n.latest.Load().Routes.Items {
		sum := item.Past
		if item.Run != nil && item.Run.Kind == "failure" {
			sum.Failures += item.Run.Results
		} else if item.Run != nil {
			sum.ClientErrors += item.Run.Results
		}

		name := strings.TrimSpace(item.Name + "\n" + item.Flag + "\n" + item.Variant)
		other := results[name]
		results[name] = past{
			Successes:    sum.Successes,
			Failures:     max(sum.Failures, other.Failures),
			ClientErrors: max(sum.ClientErrors, other.ClientErrors),
		}
	}
	return results
}
