package guardian

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// A recordedLog calls its bug, if it has one, for each line with the trigger.
type recordedLog struct {
	mu      sync.Mutex
	text    strings.Builder
	trigger string
	bug     func()
}

func (l *recordedLog) option() Option {
	return Logger(slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug})))
}

func (l *recordedLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bug != nil && strings.Contains(string(line), l.trigger) {
		l.bug()
	}
	return l.text.Write(line)
}

func (l *recordedLog) repair() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.bug = nil
}

func (l *recordedLog) count(words string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), words)
}

func awaitFault(t *testing.T, c *Client, isWanted bool) {
	t.Helper()
	equal(t, c.awaitFor(time.Minute, func() bool { return (c.faultLocked() != nil) == isWanted }), true)
}

func TestTheWorkerStartsAgain(t *testing.T) {
	for cause, bug := range map[string]func(){"panic: boom": func() { panic("boom") }, "the call ended": runtime.Goexit} {
		log := recordedLog{trigger: "refused a change", bug: bug}
		c := openLive(t, log.option())
		a := mustBind(t, c, "a")
		submit(c, &config{Key: "a", Content: "-1"})
		awaitFault(t, c, true)
		words := "the worker goroutine has failed: " + cause
		equal(t, strings.Contains(c.Status().Err.Error(), words), true)

		log.repair()
		awaitFault(t, c, false)
		equal(t, log.count(words), 1)
		equal(t, c.Status().Rejected, map[string]string{"a": "a: negative"})
		change(t, c, &config{Key: "a", Content: "2"})
		equal(t, a.Get(), 2)
	}
}

func TestTheStreamStartsAgainFromAFullState(t *testing.T) {
	log := recordedLog{trigger: "the connection ended", bug: func() { panic("boom") }}
	var streams atomic.Int64
	c, err := Open(t.Context(), append(serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			return
		}
		equal(t, r.Header.Get("Last-Event-ID"), "")
		revision := streams.Add(1)
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "event: state\nid: %d\ndata: {\"revision\":%[1]d,\"full\":true}\n\n", revision)
		w.(http.Flusher).Flush()
		if revision > 1 {
			<-r.Context().Done()
		}
	}), log.option())...)
	check(t, err)
	defer c.Close()

	equal(t, c.awaitFor(time.Minute, func() bool { return c.ledger.revision == 2 }), true)
	equal(t, c.Status().Err, nil)
	equal(t, log.count("the stream goroutine has failed: panic: boom"), 1)
}

func TestTheUseOfAClosedClientGivesOneWarning(t *testing.T) {
	for name, use := range map[string]func(*Client){
		"read": func(c *Client) { c.Snapshot() },
		"job":  func(c *Client) { c.Job(func() error { return nil }) },
		"request": func(c *Client) {
			c.Middleware(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			var log recordedLog
			c := openLive(t, log.option(), MaxAge(time.Nanosecond))
			c.Close()
			c.Close()
			equal(t, log.count("closed"), 1)
			use(c)
			use(c)
			equal(t, log.count("closed but still in use"), 1)
		})
	}
}
