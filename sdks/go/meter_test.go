package guardian

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func workOf(f *Fake) workCounts {
	var r report
	f.readCounters(&r)
	return *r.Measures.Work
}

func TestJobsEndInAnyOrderAndFillTheirBuckets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t)
		for _, duration := range []time.Duration{5*time.Millisecond + 1, 2 * time.Hour, 5 * time.Millisecond, time.Hour} {
			go f.Job(func() error {
				time.Sleep(duration)
				return nil
			})
			time.Sleep(time.Millisecond)
		}
		time.Sleep(time.Second)
		equal(t, workOf(f).OldestOpenMS, 1003)
		time.Sleep(2 * time.Hour)
		equal(t, workOf(f), workCounts{Started: 4, Finished: 4, Durations: [30]uint64{0: 1, 1: 1, 28: 1, 29: 1}})
	})
}

func TestAJobKeepsItsErrorAndItsPanic(t *testing.T) {
	f := newFake(t)
	equal(t, f.Job(func() error { return errNegative }), errNegative)
	defer func() {
		equal(t, recover(), any("boom"))
		equal(t, workOf(f), workCounts{Started: 2, Finished: 2, Failed: 2})
	}()
	f.Job(func() error { panic("boom") })
}

func TestACallerMayLeaveAStream(t *testing.T) {
	f := newFake(t)
	ctx, leave := context.WithCancel(t.Context())
	handler := f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusOK)
		leave()
		panic(http.ErrAbortHandler)
	}))
	defer func() {
		equal(t, recover(), any(http.ErrAbortHandler))
		equal(t, workOf(f).Failed, 0)
		equal(t, signalsOf(f)[httpSignal], signalCounts{Total: 1})
	}()
	handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
}

func TestADeadlineIsNoCallerThatLeft(t *testing.T) {
	f := newFake(t)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	handler := f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusGatewayTimeout)
	}))
	handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
	equal(t, workOf(f), workCounts{Started: 1, Finished: 1, Failed: 1})
}
