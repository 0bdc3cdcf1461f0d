package guardian

import (
	"context"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func countsOf(c *Client) map[string]resultCounts {
	counts := map[string]resultCounts{}
	c.routes.use(func(table *routeTable, now time.Duration) {
		for _, entry := range table.entries() {
			counts[strings.TrimSpace(entry.Name+" "+entry.Flag+" "+entry.Variant)] = entry.past(now).Counts
		}
	})
	return counts
}

// send takes lines such as "GET /path".
func send(handler http.Handler, requests ...string) {
	for _, line := range requests {
		method, target, _ := strings.Cut(line, " ")
		handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(method, target, nil))
	}
}

func succeed(http.ResponseWriter, *http.Request) {}

func refusing(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("refuse") {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func changeFlags(t *testing.T, f *Fake, keys ...string) {
	for _, key := range keys {
		check(t, f.Set(key, Config{IsFlag: true, JSON: `{}`}))
	}
}

func TestThePatternsOfServeMuxNameRoutes(t *testing.T) {
	for _, watched := range [][]string{nil, {"cart"}} {
		f, mux := newFake(t), http.NewServeMux()
		changeFlags(t, f, watched...)
		mux.HandleFunc("GET /orders/{id}", succeed)
		mux.HandleFunc("/any", succeed)
		mux.HandleFunc("/", http.NotFound)
		outer := http.NewServeMux()
		outer.Handle("/", f.Middleware(refusing(mux)))

		send(outer, "GET /orders/1", "HEAD /orders/2", "GET /orders/1?refuse", "POST /any", "TRACE /any", "GET /wp-admin")
		equal(t, countsOf(f.Client), map[string]resultCounts{
			"GET /orders/{id}":  {kindSuccess: 1, kindClientError: 1},
			"HEAD /orders/{id}": {kindSuccess: 1},
			"POST /any":         {kindSuccess: 1},
			"*":                 {kindSuccess: 4, kindClientError: 1},
		})
	}
}

func TestAPathIsNeverTakenForThePatternOfARedirect(t *testing.T) {
	f := newFake(t)
	send(f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Pattern = "/users/ann/"
		w.WriteHeader(http.StatusMovedPermanently)
	})), "GET /users/ann", "GET /users//ann")
	equal(t, countsOf(f.Client), map[string]resultCounts{"*": {kindRedirect: 2}})
}

func TestALonePatternForEveryPathGivesWayToSegments(t *testing.T) {
	f, mux := newFake(t), http.NewServeMux()
	mux.HandleFunc("/", succeed)
	for i := range 5 {
		send(f.Middleware(mux), fmt.Sprint("GET /orders/", i))
	}
	equal(t, countsOf(f.Client), map[string]resultCounts{"GET /orders/{}": {5}, "*": {5}})
}

func TestTheRequestIsCopiedOnlyWhileAFlagIsWatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, form := newFake(t), &multipart.Form{}
		isCopied := func() (copied bool) {
			original := httptest.NewRequest(http.MethodGet, "/", nil)
			f.Middleware(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				copied, r.Pattern, r.MultipartForm = r != original, "/{$}", form
			})).ServeHTTP(httptest.NewRecorder(), original)
			equal(t, original.Pattern, "/{$}")
			equal(t, original.MultipartForm == form, true)
			return copied
		}

		check(t, f.Set("a", 2))
		equal(t, isCopied(), false)
		changeFlags(t, f, "cart")
		equal(t, isCopied(), true)
		time.Sleep(watchTime)
		equal(t, isCopied(), false)
	})
}

func TestAJobWithinARequestCountsUnderItsFirstFourWatchedFlags(t *testing.T) {
	f, other := newFake(t), newFake(t)
	changeFlags(t, f, "1", "2", "3", "4", "5")
	changeFlags(t, other, "foreign")
	evaluate := func(ctx context.Context) error {
		other.Flags().NoteVariant(ctx, "foreign", "on")
		for _, key := range []string{"unchanged", "1", "1", "2", "3", "4", "5"} {
			f.Flags().NoteVariant(ctx, key, "on")
		}
		return errNegative
	}
	send(f.Middleware(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		equal(t, f.NamedJob(r.Context(), "mail", evaluate), errNegative)
	})), "GET /")

	want := map[string]resultCounts{}
	for _, variant := range []string{"", " 1 on", " 2 on", " 3 on", " 4 on"} {
		want["*"+variant], want["job mail"+variant] = resultCounts{kindSuccess: 1}, resultCounts{kindFailure: 1}
	}
	equal(t, countsOf(f.Client), want)
}

func TestAnIdleGRPCStreamIsNoHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, request := newFake(t), httptest.NewRequest(http.MethodPost, "/shop.Cart/Watch", nil)
		request.Header.Set("Content-Type", "application/grpc+proto")
		f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.(http.Flusher).Flush()
			time.Sleep(time.Hour)
			equal(t, workOf(f).OldestOpenMS, 0)
			equal(t, f.meter.sample().stuck, 0)
			w.Header().Set(http.TrailerPrefix+"Grpc-Status", "14")
		})).ServeHTTP(httptest.NewRecorder(), request)
		equal(t, workOf(f), workCounts{Started: 1, Finished: 1, Failed: 1})
	})
}

func TestAStuckClientThatIsCutOffRejectsOneCandidateAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t)
		for range minResults {
			check(t, f.Job(func() error { return nil }))
		}
		f.supervise(recoveryRoutine, f.runRecovery)
		next := *f.newestState()
		next.candidates = map[uint64]*delta{7: {changes: configSet{"a": nil}}, 8: {changes: configSet{"b": nil}}}
		f.update(func() { f.submitLocked(&next) })
		f.awaitWork(t.Context())
		for range minResults {
			go f.Job(func() error { <-f.ctx.Done(); return nil })
		}

		time.Sleep(30 * time.Second)
		f.noteContact()
		time.Sleep(59 * time.Second)
		equal(t, len(f.Status().RejectedCandidates), 0)
		time.Sleep(30 * time.Second)
		equal(t, len(f.Status().RejectedCandidates), 1)
		equal(t, strings.Contains(f.Status().RejectedCandidates[8], "reached no node"), true)
	})
}

func TestAClientThatIsCutOffComparesItsFailuresWithThoseBefore(t *testing.T) {
	for name, test := range map[string]struct{ failedOfFive, ok, failed, rejected int }{
		"30 %":            {ok: 14, failed: 6, rejected: 1},
		"just over 5 %":   {ok: 94, failed: 5, rejected: 1},
		"5 %":             {ok: 95, failed: 5},
		"four failures":   {ok: 6, failed: 4},
		"46 % after 20 %": {failedOfFive: 1, ok: 54, failed: 46, rejected: 1},
		"44 % after 20 %": {failedOfFive: 1, ok: 56, failed: 44},
		"all after 60 %":  {failedOfFive: 3, failed: 20},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(t)
			work := func(ok, failed int) {
				for _, err := range append(make([]error, ok), slices.Repeat([]error{errNegative}, failed)...) {
					equal(t, f.Job(func() error { return err }), err)
				}
			}
			work(5-test.failedOfFive, test.failedOfFive)
			f.supervise(recoveryRoutine, f.runRecovery)
			next := *f.newestState()
			next.candidates = map[uint64]*delta{7: {changes: configSet{"a": nil}}}
			f.update(func() { f.submitLocked(&next) })
			f.awaitWork(t.Context())

			time.Sleep(30 * time.Second)
			work(test.ok, test.failed)
			time.Sleep(40 * time.Second)
			if rejected := f.Status().RejectedCandidates; len(rejected) != test.rejected {
				t.Errorf("%s: it has rejected %v", name, rejected)
			}
		})
	}
}

func TestOldFilesOfRoutesAreIgnoredAndDeleted(t *testing.T) {
	c := openLive(t)
	check(t, c.Job(func() error { return nil }))
	foreign := filepath.Join(filepath.Dir(c.routeFile()), "other.routes")
	check(t, os.WriteFile(foreign, nil, 0o600))
	check(t, os.Chtimes(foreign, time.Time{}, time.Now().Add(-time.Hour)))
	c.Close()
	_, err := os.Stat(foreign)
	equal(t, os.IsNotExist(err), true)

	saved := c.routes.table.saved(c.routes.latest)
	for age, entries := range map[time.Duration]int{10 * time.Minute: 1, 31 * time.Minute: 0} {
		saved.SavedAt = time.Now().Add(-age)
		text, err := json.Marshal(saved)
		check(t, err)
		check(t, os.WriteFile(c.routeFile(), fmt.Appendf(nil, "%s\n%s", routeChecksum(text), text), 0o600))
		c.routes = newRouteCounter(newMeter())
		c.loadRoutes()
		equal(t, len(countsOf(c)), entries)
		equal(t, c.routes.latest >= age, entries > 0)
	}
}
