package guardian

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime/pprof"
	"strings"
	"testing"
	"time"
)

// oneState is a node that has the config "a".
func oneState(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		w.Header().Set("Content-Type", "text/event-stream")
		io.WriteString(w, "event: state\nid: 5\n"+`data: {"revision":5,"full":true,"put":[{"key":"a","content":1}]}`+"\n\n")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}
}

func serve(t *testing.T, node http.HandlerFunc) []Option {
	server := httptest.NewServer(node)
	t.Cleanup(server.Close)
	return []Option{Servers(server.URL), Project("shop"), Token("key"), CacheDir(t.TempDir()), Timeout(time.Minute), quiet}
}

// leavesNoGoroutine finds the goroutines of f, and those of its connections, by a label that they inherit.
func leavesNoGoroutine(t *testing.T, f func(context.Context)) {
	pprof.Do(t.Context(), pprof.Labels("owner", t.Name()), f)
	// The deadline is shorter than the life of an idle connection.
	for deadline := time.Now().Add(25 * time.Second); ; time.Sleep(time.Millisecond) {
		var stacks strings.Builder
		check(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		if !strings.Contains(stacks.String(), `"owner":"`+t.Name()) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(stacks.String())
		}
	}
}

func TestCloseLeavesNoGoroutine(t *testing.T) {
	options := append(serve(t, oneState), Health(func(ctx context.Context) error { <-ctx.Done(); return nil }))
	leavesNoGoroutine(t, func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		c, err := Open(ctx, options...)
		cancel()
		check(t, err)
		equal(t, c.awaitFor(time.Minute, func() bool { return c.reports.answered > 0 }), true)
		equal(t, c.Status().Revision, 5)
		equal(t, c.Status().Err, nil)
		c.Close()
		equal(t, c.Status().Err, ErrClosed)
	})
}

func TestMaxAgeNeedsNoGoroutine(t *testing.T) {
	options := append(serve(t, oneState), MaxAge(time.Nanosecond))
	leavesNoGoroutine(t, func(ctx context.Context) {
		c, err := Open(ctx, options...)
		check(t, err)
		equal(t, mustBind(t, c, "a").Get(), 1)
	})
}

func TestADeadlineLeadsToTheCacheAndACancellationDoesNot(t *testing.T) {
	options := append(serve(t, oneState), MaxAge(time.Hour))
	expired, stop := context.WithTimeout(t.Context(), 0)
	defer stop()
	_, err := Open(expired, options...)
	equal(t, errors.Is(err, ErrUnavailable), true)
	for _, ctx := range []context.Context{t.Context(), expired} {
		c, err := Open(ctx, options...)
		check(t, err)
		equal(t, c.Status().FromCache, ctx == expired)
		equal(t, c.Status().Err != nil, ctx == expired)
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Open(cancelled, options...)
	equal(t, errors.Is(err, context.Canceled), true)
}

func TestAMissingConfigNamesTheEnvironment(t *testing.T) {
	c, err := Open(t.Context(), append(serve(t, oneState), Environment("prod"), MaxAge(time.Hour))...)
	check(t, err)
	_, err = Bind[count](c, "typo")
	equal(t, errors.Is(err, ErrNotFound), true)
	equal(t, err.Error(), "typo: the config is missing in environment prod of project shop")
}

func TestAPanicNamesItsPlace(t *testing.T) {
	for _, bug := range []func(map[count]int){func(m map[count]int) { m[1]++ }, func(map[count]int) { panic("no") }} {
		f := newFake(t)
		mustBind(t, f.Client, "a").OnChange(func(count) error { bug(nil); return nil })
		equal(t, strings.Contains(f.Set("a", 2).Error(), ", at client_test.go:"), true)
	}
}

func TestARefusedStartLeavesNoGoroutine(t *testing.T) {
	options := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Guardian-Retry", "never")
		http.Error(w, `{"code":"forbidden","detail":"no"}`, http.StatusForbidden)
	})
	leavesNoGoroutine(t, func(ctx context.Context) {
		_, err := Open(ctx, options...)
		var refusal *ServerError
		equal(t, errors.As(err, &refusal) && refusal.Code == "forbidden", true)
		equal(t, strings.Contains(err.Error(), "of project shop"), true)
	})
}
