package guardian

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// A testTable has a clock that only the test moves.
type testTable struct {
	*routeTable
	now time.Duration
}

func newTestTable() *testTable { return &testTable{routeTable: newRouteTable()} }

func (t *testTable) repeat(times int, call routeCall, status int) {
	for range times {
		t.now += time.Millisecond
		t.count(&call, status, t.now)
	}
}

func (t *testTable) swap(swap configSwap) {
	t.now += time.Millisecond
	swap.hasChanges = true
	t.noteSwap(swap, t.now)
}

func (t *testTable) pastOf(name string) resultCounts { return t.routes[name].past(t.now).Counts }

func (t *testTable) listed() (items []string) {
	for _, item := range t.report(t.now).Items {
		name := strings.TrimSpace(item.Name + " " + item.Variant)
		items = append(items, fmt.Sprintf("%s: %d %s after %d", name, item.Run.Results, item.Run.Kind, item.Past.Successes))
	}
	return items
}

func jobCall(name string) routeCall { return routeCall{origin: originJob, target: name} }

func getCall(path, pattern string) routeCall {
	return routeCall{method: http.MethodGet, target: path, pattern: pattern}
}

func TestThePastCoversTwoPeriods(t *testing.T) {
	table := newTestTable()
	table.repeat(1, jobCall("a"), 200)
	table.now += 20 * time.Minute
	table.repeat(2, jobCall("a"), 200)
	route := table.routes["job a"]
	equal(t, route.past(time.Millisecond+29*time.Minute), routePast{resultCounts{3}, 29 * time.Minute})
	equal(t, route.past(time.Millisecond+31*time.Minute), routePast{resultCounts{2}, 16 * time.Minute})

	table.now = 31 * time.Minute
	table.repeat(1, jobCall("a"), 200)
	equal(t, route.past(time.Millisecond+2*time.Hour), routePast{resultCounts{}, 15 * time.Minute})
}

func TestARunBeginsWithItsSecondResultAndIsListedFor30Minutes(t *testing.T) {
	table := newTestTable()
	table.repeat(20, jobCall("a"), 200)
	table.repeat(1, jobCall("a"), 500)
	equal(t, table.listed(), nil)

	table.now += 10 * time.Minute
	table.repeat(2, jobCall("a"), 500)
	equal(t, *table.report(table.now).Items[0].Run, runReport{Kind: "failure", Results: 3, BeganMS: 1})
	table.now += 29 * time.Minute
	equal(t, table.listed(), []string{"job a: 3 failure after 20"})
	table.now += time.Minute
	equal(t, table.listed(), nil)
}

func TestTheBeginOfARunMovesWhileItsResultsMayBeUsual(t *testing.T) {
	// After five successes, two failures have a chance just above 2 %.
	for successes, beganMS := range map[int]int64{0: 3, 5: 2, 6: 3} {
		table := newTestTable()
		table.repeat(successes, jobCall("a"), 200)
		table.repeat(5, jobCall("a"), 500)
		equal(t, (table.now - table.routes["job a"].Runs[0].Began).Milliseconds(), beganMS)
	}
}

func TestAVariantOfAllRequestsTakesThePastOfItsOwnRoute(t *testing.T) {
	broken := getCall("/broken", "/broken")
	table := newTestTable()
	table.repeat(5, broken, 500)
	table.repeat(20, getCall("/well", "/well"), 200)
	broken.variants = &variantSet{}
	broken.variants.add("cart", "on")
	table.repeat(3, broken, 500)
	equal(t, table.variants[tallyKey{allRequests, "cart", "on"}].Runs[0].Past.Counts, resultCounts{kindFailure: 5})
}

func TestASuccessorRemembersPathsAndMakesNoRoutesOfSegments(t *testing.T) {
	table := newTestTable()
	table.repeat(1, getCall("/orders/1", "/orders/{id}"), 200)
	table.routeTable = table.saved(table.now).table()
	table.repeat(5, getCall("/orders/1", ""), 302)
	table.repeat(5, getCall("/other", ""), 302)
	equal(t, table.pastOf("GET /orders/{id}"), resultCounts{kindSuccess: 1, kindRedirect: 5})
	equal(t, len(table.routes), 1)
}

func TestOnlyARunThatEndsSoonAfterAChangeLeavesThePast(t *testing.T) {
	for pause, failures := range map[time.Duration]uint64{59 * time.Second: 0, 61 * time.Second: 6} {
		table := newTestTable()
		table.repeat(20, jobCall("a"), 200)
		table.repeat(3, jobCall("a"), 500)
		table.now += routePeriod
		table.repeat(3, jobCall("a"), 500)
		table.swap(configSwap{})
		table.now += pause
		table.repeat(1, jobCall("a"), 200)
		equal(t, table.pastOf("job a"), resultCounts{kindSuccess: 21, kindFailure: failures})
	}
}

func TestASuccessorKeepsTheRunsOfACandidateOnlyIfItGetsThatAgain(t *testing.T) {
	for _, candidates := range [][]uint64{{7}, nil} {
		table := newTestTable()
		table.repeat(20, jobCall("a"), 200)
		table.swap(configSwap{candidates: []uint64{7}})
		table.repeat(3, jobCall("a"), 500)
		changedAt := table.changedAt

		table.routeTable = table.saved(table.now).table()
		table.noteSwap(configSwap{}, table.now)
		table.noteSwap(configSwap{hasChanges: candidates != nil, candidates: candidates}, table.now)
		table.noteCaughtUp()
		equal(t, len(table.listed()), len(candidates))
		equal(t, table.changedAt, changedAt)
		equal(t, table.candidates[7].HadWorked, candidates != nil)
	}
}

func TestAVariantIsCountedWhileItsFlagIsWatched(t *testing.T) {
	on := jobCall("a")
	on.variants = &variantSet{}
	on.variants.add("cart", "on")
	table := newTestTable()
	table.repeat(20, jobCall("a"), 200)
	table.swap(configSwap{changedFlags: []string{"cart"}, candidates: []uint64{7}, candidateFlags: []string{"cart"}})
	table.now += 20 * time.Minute
	for range 2 {
		table.repeat(1, on, 500)
		table.repeat(1, jobCall("a"), 200)
	}
	equal(t, table.listed(), []string{"job a on: 2 failure after 20"})

	table.noteSwap(configSwap{promoted: []uint64{7}}, table.now)
	equal(t, len(table.variants), 0)
	table.swap(configSwap{changedFlags: []string{"cart"}})
	end := table.now + watchTime
	equal(t, table.watches(end-1), &flagWatches{ends: map[string]time.Duration{"cart": end}, lastEnd: end})
	equal(t, table.watches(end), nil)
}

func TestANewRouteReplacesOnlyAnIdleOne(t *testing.T) {
	table := newTestTable()
	for i := range maxRoutes {
		table.repeat(1, getCall(fmt.Sprint("/", i), fmt.Sprint("/", i)), 200)
	}
	table.now += routeMemory - time.Second
	table.repeat(1, jobCall("new"), 200)
	equal(t, table.routes["job new"], nil)

	table.now += time.Second
	table.repeat(1, jobCall("new"), 200)
	equal(t, table.pastOf("job new"), resultCounts{1})
	equal(t, table.routes["GET /0"], nil)
	equal(t, table.paths.recall(hashRequest(http.MethodGet, "/0")), nil)
}

func TestManyPathsStayWithinTheBounds(t *testing.T) {
	const paths = 10_000
	letters := strings.NewReplacer("0", "a", "1", "b", "2", "c", "3", "d", "4", "e", "5", "f", "6", "g", "7", "h", "8", "i", "9", "j")
	segments, patterns := newTestTable(), newTestTable()
	for i := range paths {
		path := letters.Replace(fmt.Sprint("/", i))
		segments.repeat(1, getCall(path, ""), 200)
		segments.repeat(1, routeCall{origin: originProbe, target: path}, 200)
		segments.repeat(1, grpcRoute(path), 401)

		call := getCall(path, "/{id}")
		call.variants = &variantSet{}
		call.variants.add("cart", path)
		patterns.repeat(1, call, 200)
		patterns.repeat(1, getCall("/often", "/often"), 200)
	}
	equal(t, len(segments.routes), maxProbes)
	equal(t, len(segments.unearned), maxUnearned)
	equal(t, len(patterns.routes), 2)
	equal(t, len(patterns.variants), maxVariants)
	equal(t, len(patterns.paths.newer)+len(patterns.paths.older) <= maxPaths, true)

	patterns.repeat(1, getCall("/often", ""), 429)
	equal(t, patterns.pastOf("GET /often"), resultCounts{kindSuccess: paths, kindClientError: 1})
}

func TestSegmentsHideAllButPlainWords(t *testing.T) {
	for path, name := range map[string]string{
		"":                          "GET /",
		"/":                         "GET /",
		"//a":                       "GET /{}/a",
		"/orders/":                  "GET /orders",
		"/orders/17/items":          "GET /orders/{}",
		"/Orders/a.b-c":             "GET /{}/a.b-c",
		"/é/abcdefghijklmnopqrstu":  "GET /{}/{}",
		"/abcdefghijklmnopqrst//ab": "GET /abcdefghijklmnopqrst",
	} {
		equal(t, string(appendSegments(nil, http.MethodGet, path)), name)
	}
}

func TestOnlyAClientThatIsCutOffAndBrokenRecoversAlone(t *testing.T) {
	start := time.Unix(1000, 0)
	for name, test := range map[string]struct {
		last    workSample
		contact time.Duration
		rejects bool
	}{
		"failing":        {last: workSample{finished: 105, failed: 53}, rejects: true},
		"stuck":          {last: workSample{finished: 102, failed: 50, stuck: 3}, rejects: true},
		"half":           {last: workSample{finished: 106, failed: 53}},
		"too few":        {last: workSample{finished: 104, failed: 54}},
		"recent contact": {last: workSample{finished: 105, failed: 55}, contact: 31 * time.Second},
	} {
		var window workWindow
		window.judge(workSample{at: start}, start, 0)
		equal(t, window.judge(workSample{at: start.Add(30 * time.Second), finished: 100, failed: 50, stuck: 9}, start, 0), "")
		test.last.at = start.Add(90 * time.Second)
		if reason := window.judge(test.last, start.Add(test.contact), 0); (reason != "") != test.rejects {
			t.Errorf("%s: the reason is %q", name, reason)
		}
	}
}
