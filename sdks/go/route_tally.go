// The results of one route or variant, and their runs. sdks/conformance/routes.md has the rules.
//
// Times are readings of the clock in routes.go, and fields are exported for the file in route_file.go.

package guardian

import (
	"math"
	"net/http"
	"slices"
	"time"
)

const (
	routePeriod = 15 * time.Minute
	routeMemory = 2 * routePeriod
	// A run that ends this soon after a change was probably ended by it.
	repairTime     = time.Minute
	minResults     = 5
	unlikelyChance = 0.1
	// From this chance on, the results of a run may still be usual ones.
	usualChance = 0.02
)

type resultKind uint8

const (
	kindSuccess resultKind = iota
	kindRedirect
	kindClientError
	kindFailure
)

func kindOf(status int) resultKind {
	switch {
	case status < http.StatusMultipleChoices || status == http.StatusNotModified:
		return kindSuccess
	case status < http.StatusBadRequest:
		return kindRedirect
	case status < http.StatusInternalServerError:
		return kindClientError
	}
	return kindFailure
}

type resultCounts [kindFailure + 1]uint64

func (c resultCounts) total() uint64 {
	return c[kindSuccess] + c[kindRedirect] + c[kindClientError] + c[kindFailure]
}

func (c resultCounts) plus(other resultCounts) resultCounts {
	for kind, count := range other {
		c[kind] += count
	}
	return c
}

type routePast struct {
	Counts  resultCounts
	Elapsed time.Duration
}

type routeRun struct {
	Kind        resultKind
	Results     uint64
	Past        routePast
	Began, Last time.Duration
}

// logChance can order long runs, whose chance itself would be zero.
func (r *routeRun) logChance() float64 {
	counts := r.Past.Counts
	return float64(r.Results) * math.Log(float64(counts[r.Kind]+1)/float64(counts.total()+2))
}

func (r *routeRun) hadOtherKind() bool { return r.Past.Counts.total() > r.Past.Counts[r.Kind] }

func (r *routeRun) isUnlikely() bool {
	return r.Results >= 2 && r.hadOtherKind() && r.logChance() < math.Log(unlikelyChance)
}

// extend moves the begin past results that may have been usual errors from before a change.
func (r *routeRun) extend(now time.Duration) {
	if r.Results == 1 || r.hadOtherKind() && r.logChance() >= math.Log(usualChance) {
		r.Began = now
	}
	r.Results++
	r.Last = now
}

// A tallyKey has a flag and a variant only for the entry of a variant.
type tallyKey struct{ Name, Flag, Variant string }

type tally struct {
	tallyKey
	FirstCall, LastCall time.Duration
	PeriodEnd           time.Duration // of Newer
	Newer, Older        resultCounts
	Runs                []*routeRun // at most one of failures, and one of redirects or of client errors
	Totals              routeTotals

	pattern string // as the router has spelled it, which spares most requests the making of a name
}

func newTally(key tallyKey, now time.Duration) *tally {
	return &tally{tallyKey: key, FirstCall: now, LastCall: now, PeriodEnd: now + routePeriod}
}

// A callResult is what a call adds to each of its tallies.
type callResult struct {
	status        int
	kind          resultKind
	time          workTime
	at            time.Duration
	followsChange bool // within repairTime
}

func (c *routeCall) result(status int, now time.Duration) callResult {
	return callResult{status: status, kind: kindOf(status), time: c.time, at: now}
}

// add counts a result. A variant passes its route, which has not yet counted that result, and a route passes nil.
func (t *tally) add(result callResult, route *tally) {
	t.advance(result.at)
	if len(t.Runs) > 0 && result.kind != kindFailure {
		t.endRuns(result)
	}
	if result.kind == kindFailure || result.kind != kindSuccess && route == nil {
		t.extendRun(result, route)
	}
	t.Newer[result.kind]++
	t.Totals.add(result)
	t.LastCall = result.at
}

func (t *tally) past(now time.Duration) routePast {
	t.advance(now)
	return routePast{Counts: t.Newer.plus(t.Older), Elapsed: now - max(t.FirstCall, t.PeriodEnd-routeMemory)}
}

func (t *tally) advance(now time.Duration) {
	if now < t.PeriodEnd {
		return
	}
	idlePeriods := (now - t.PeriodEnd) / routePeriod
	t.Older, t.Newer = t.Newer, resultCounts{}
	if idlePeriods > 0 {
		t.Older = resultCounts{}
	}
	t.PeriodEnd += (idlePeriods + 1) * routePeriod
}

func (t *tally) endRuns(result callResult) {
	t.Runs = slices.DeleteFunc(t.Runs, func(run *routeRun) bool {
		ends := run.Kind != result.kind
		if ends && result.followsChange && run.Results >= minResults && run.isUnlikely() {
			t.subtract(run)
		}
		return ends
	})
}

func (t *tally) extendRun(result callResult, route *tally) {
	for _, run := range t.Runs {
		if run.Kind == result.kind {
			run.extend(result.at)
			return
		}
	}

	past := t.past(result.at)
	if route != nil && past.Counts.total() < minResults {
		past = route.past(result.at)
	}
	t.Runs = append(t.Runs, &routeRun{Kind: result.kind, Results: 1, Past: past, Began: result.at, Last: result.at})
}

func (t *tally) dropRuns(since time.Duration) {
	t.Runs = slices.DeleteFunc(t.Runs, func(run *routeRun) bool {
		isDropped := run.Began >= since
		if isDropped && run.isUnlikely() {
			t.subtract(run)
		}
		return isDropped
	})
}

// subtract keeps the results of a bad change from excusing the next one.
func (t *tally) subtract(run *routeRun) {
	fromNewer := min(run.Results, t.Newer[run.Kind])
	t.Newer[run.Kind] -= fromNewer
	t.Older[run.Kind] -= min(run.Results-fromNewer, t.Older[run.Kind])
}
