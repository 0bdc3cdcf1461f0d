package guardian

import (
	"io"
	"log"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestARecoveredPanicOfAnotherGoroutineEndsInALateShutdown(t *testing.T) {
	defer func(usual time.Duration) { survivalTime = usual }(survivalTime)
	survivalTime = 50 * time.Millisecond
	shutdown := make(chan time.Time, 1)
	c, err := Open(t.Context(), serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		equal(t, strings.Contains(string(body), `"crash"`), false)
		if r.Method == http.MethodDelete {
			shutdown <- time.Now()
		}
		oneState(w, r)
	})...)
	check(t, err)
	equal(t, c.awaitFor(time.Minute, func() bool { return c.reports.answered > 0 }), true)

	began := time.Now()
	func() {
		defer func() { equal(t, recover(), any("boom")) }()
		defer c.Close()
		log.New(io.Discard, "", 0).Panic("boom")
	}()
	equal(t, strings.HasPrefix(c.closingPanic.place, "crash_test.go:"), true)
	select {
	case at := <-shutdown:
		equal(t, at.Sub(began) >= survivalTime, true)
	case <-time.After(time.Minute):
		t.Fatal("no shutdown report")
	}
}

func TestAPanicThatWasRecoveredBeforeCloseIsNoCrash(t *testing.T) {
	f := newFake(t)
	func() {
		defer f.Close()
		defer func() { equal(t, recover(), any("boom")) }()
		panic("boom")
	}()
	equal(t, f.closingPanic, nil)
}
