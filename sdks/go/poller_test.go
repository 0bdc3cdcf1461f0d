package guardian

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"
)

func TestARefreshPausesAfterSilence(t *testing.T) {
	var behaviour atomic.Value
	behaviour.Store(oneState)
	c, err := Open(t.Context(), append(serve(t, func(w http.ResponseWriter, r *http.Request) {
		behaviour.Load().(func(http.ResponseWriter, *http.Request))(w, r)
	}), MaxAge(time.Nanosecond))...)
	check(t, err)
	defer c.Close()
	defer func(limit time.Duration) { refreshSilence = limit }(refreshSilence)
	const short, endless = 100 * time.Millisecond, time.Hour
	intervalAfter := func(silence time.Duration, node func(http.ResponseWriter, *http.Request)) time.Duration {
		refreshSilence = silence
		behaviour.Store(node)
		c.poller.polledAt.Store(0)
		equal(t, c.Snapshot().Revision(), 5)
		return time.Duration(c.poller.interval.Load())
	}

	equal(t, intervalAfter(short, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }), 30*time.Second)
	equal(t, errors.Is(c.Status().Err, errSilent), true)
	polledAt := c.poller.polledAt.Load()
	c.Snapshot()
	equal(t, c.poller.polledAt.Load(), polledAt)

	equal(t, intervalAfter(endless, func(w http.ResponseWriter, r *http.Request) {
		if id := r.Header.Get("Last-Event-ID"); id != "" {
			t.Errorf("a node that is behind %s would be silent again", id)
		}
		http.NotFound(w, r)
	}), time.Nanosecond)
	equal(t, intervalAfter(short, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}), time.Minute)

	equal(t, intervalAfter(endless, oneState), time.Nanosecond)
	equal(t, c.poller.pause, 0)
	equal(t, c.Status().Err, nil)
}
