package guardian

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// totalsOf returns the member "counts" of each item, as it is sent.
func totalsOf(t *testing.T, report *routesReport) map[string]string {
	totals := map[string]string{}
	for _, item := range report.Items {
		text, err := json.Marshal(item.Counts)
		check(t, err)
		totals[item.Name] = string(text)
	}
	return totals
}

func totals(successes, redirects, clientErrors, throttled, failures int, durations string) string {
	return fmt.Sprintf(`{"successes":%d,"redirects":%d,"client_errors":%d,"throttled":%d,"failures":%d,"durations":%s}`,
		successes, redirects, clientErrors, throttled, failures, durations)
}

func TestCountsHaveEachKindAndTheDurationsOfTheWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t)
		handler := f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			status, _ := strconv.Atoi(r.URL.RawQuery)
			time.Sleep(12 * time.Millisecond)
			w.WriteHeader(status)
			time.Sleep(time.Second)
		}))
		// The segments become a route only with the last of these.
		send(handler, "GET /a?429", "GET /a?404", "GET /a?500", "GET /a?302", "GET /a?200", "GET /a?200", "GET /a?200", "GET /a?304")
		check(t, f.Job(func() error { time.Sleep(7 * time.Millisecond); return nil }))
		_, probe := f.GRPC().NewCall(t.Context(), grpcHealthService+"Check")
		probe.Begin(false)
		probe.End(grpcOK, true)

		f.routes.table.isAskedForAll = true
		equal(t, totalsOf(t, f.routes.report(true)), map[string]string{
			"GET /a":                             totals(4, 1, 1, 1, 1, "[0,0,5]"),
			"*":                                  totals(4, 1, 0, 1, 1, "[0,0,5]"),
			"job":                                totals(1, 0, 0, 0, 0, "[0,1]"),
			"probe /grpc.health.v1.Health/Check": totals(1, 0, 0, 0, 0, "[]"),
		})
	})
}

func TestCountsOutlastPeriodsDroppedRunsAndTheProcess(t *testing.T) {
	table := newTestTable()
	table.repeat(20, jobCall("a"), 200)
	table.swap(configSwap{candidates: []uint64{7}})
	table.repeat(6, jobCall("a"), 500)
	equal(t, totalsOf(t, table.report(table.now)), map[string]string{"job a": "null"})

	table.swap(configSwap{})
	table.now += time.Hour
	table.repeat(1, jobCall("a"), 200)
	table.isAskedForAll = true
	text, err := json.Marshal(table.saved(table.now))
	check(t, err)
	var saved savedRoutes
	check(t, json.Unmarshal(text, &saved))
	equal(t, totalsOf(t, saved.table().report(table.now)), map[string]string{"job a": totals(21, 0, 0, 0, 6, "[]")})
}

func TestAllRoutesAreTheHundredThatWereCalledLast(t *testing.T) {
	table := newTestTable()
	for i := range 150 {
		table.repeat(1, jobCall(strconv.Itoa(i)), 200)
	}
	table.isAskedForAll = true
	table.asked = []uint32{table.routes["job 0"].number(), table.routes["job 149"].number()}
	report := table.report(table.now)
	listed := totalsOf(t, report)
	equal(t, len(report.Items), 101)
	equal(t, []string{listed["job 0"], listed["job 49"], listed["job 50"]}, []string{listed["job 149"], "", listed["job 149"]})

	table.asked = nil
	table.now += routeMemory + time.Second
	table.repeat(1, jobCall("3"), 200)
	equal(t, len(table.report(table.now).Items), 1)
}

func TestAFileOfRoutesWithoutCountsIsIgnored(t *testing.T) {
	c := openLive(t)
	c.Close()
	text := fmt.Sprintf(`{"SavedAt":%q,"Entries":[{"Name":"job","Newer":[5,0,0,0]}]}`, time.Now().Format(time.RFC3339))
	check(t, os.WriteFile(c.routeFile(), fmt.Appendf(nil, "%x\n%s", sha256.Sum256([]byte("go/2"+text)), text), 0o600))
	c.loadRoutes()
	equal(t, len(countsOf(c)), 0)
}
