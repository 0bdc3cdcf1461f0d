// The member "routes" of a report, and the headers by which a node asks for routes.

package guardian

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	maxUnlikelyItems = 8
	maxAskedRoutes   = 16
	maxRecentRoutes  = 100
)

var runKindNames = [...]string{kindRedirect: "redirect", kindClientError: "client_error", kindFailure: "failure"}

type routesReport struct {
	Items   []routeItem `json:"items,omitempty"`
	Unknown []uint32    `json:"unknown,omitempty"`
}

type routeItem struct {
	Name       string        `json:"name"`
	Flag       string        `json:"flag,omitempty"`
	Variant    string        `json:"variant,omitempty"`
	LastCallMS int64         `json:"last_call_ms"`
	Past       pastReport    `json:"past"`
	Run        *runReport    `json:"run,omitempty"`
	Counts     *countsReport `json:"counts,omitempty"`
}

type pastReport struct {
	ElapsedMS    int64  `json:"elapsed_ms"`
	Successes    uint64 `json:"successes"`
	Redirects    uint64 `json:"redirects"`
	ClientErrors uint64 `json:"client_errors"`
	Failures     uint64 `json:"failures"`
}

type runReport struct {
	Kind    string `json:"kind"`
	Results uint64 `json:"results"`
	BeganMS int64  `json:"began_ms"`
	LastMS  int64  `json:"last_ms"`
}

type listedRun struct {
	entry *tally
	run   *routeRun // nil for an entry that has none
}

func (t *routeTable) report(now time.Duration) *routesReport {
	t.forgetFlags(now)
	entries := t.entries()
	listed := t.unlikelyRuns(entries, now)

	var report routesReport
	numbered := map[uint32]*tally{}
	if len(t.asked) > 0 {
		for _, entry := range entries {
			numbered[entry.number()] = entry
		}
	}
	for _, number := range t.asked {
		if entry := numbered[number]; entry != nil {
			listed = withEntry(listed, entry)
		} else {
			report.Unknown = append(report.Unknown, number)
		}
	}
	if t.isAskedForAll {
		for _, entry := range calledLast(entries, now) {
			listed = withEntry(listed, entry)
		}
	}

	for _, listing := range listed {
		item := listing.item(now)
		if t.isAskedForAll {
			item.Counts = listing.entry.Totals.report()
		}
		report.Items = append(report.Items, item)
	}
	return &report
}

// withEntry adds each run of an entry, or else its present past, unless that is listed already.
func withEntry(listed []listedRun, entry *tally) []listedRun {
	runs := entry.Runs
	if len(runs) == 0 {
		runs = []*routeRun{nil}
	}
	for _, run := range runs {
		if listing := (listedRun{entry, run}); !slices.Contains(listed, listing) {
			listed = append(listed, listing)
		}
	}
	return listed
}

func calledLast(entries []*tally, now time.Duration) []*tally {
	recent := slices.DeleteFunc(slices.Clone(entries), func(entry *tally) bool { return now-entry.LastCall >= routeMemory })
	slices.SortFunc(recent, func(a, b *tally) int {
		if a.LastCall == b.LastCall {
			return cmp.Compare(a.number(), b.number())
		}
		return cmp.Compare(b.LastCall, a.LastCall)
	})
	return recent[:min(len(recent), maxRecentRoutes)]
}

func (t *routeTable) unlikelyRuns(entries []*tally, now time.Duration) []listedRun {
	var unlikely []listedRun
	for _, entry := range entries {
		for _, run := range entry.Runs {
			if run.isUnlikely() && now-run.Began <= routeMemory {
				unlikely = append(unlikely, listedRun{entry, run})
			}
		}
	}

	slices.SortFunc(unlikely, func(a, b listedRun) int {
		if followsChange := a.run.Began >= t.changedAt; followsChange != (b.run.Began >= t.changedAt) {
			if followsChange {
				return -1
			}
			return 1
		}
		// The numbers keep equal runs from taking turns in the reports.
		return cmp.Or(cmp.Compare(a.run.logChance(), b.run.logChance()), cmp.Compare(a.entry.number(), b.entry.number()))
	})
	return unlikely[:min(len(unlikely), maxUnlikelyItems)]
}

func (l listedRun) item(now time.Duration) routeItem {
	entry, past := l.entry, l.entry.past(now)
	item := routeItem{Name: entry.Name, Flag: entry.Flag, Variant: entry.Variant, LastCallMS: (now - entry.LastCall).Milliseconds()}
	if run := l.run; run != nil {
		past = run.Past
		item.Run = &runReport{
			Kind:    runKindNames[run.Kind],
			Results: run.Results,
			BeganMS: (now - run.Began).Milliseconds(),
			LastMS:  (now - run.Last).Milliseconds(),
		}
	}
	item.Past = pastReport{
		ElapsedMS:    past.Elapsed.Milliseconds(),
		Successes:    past.Counts[kindSuccess],
		Redirects:    past.Counts[kindRedirect],
		ClientErrors: past.Counts[kindClientError],
		Failures:     past.Counts[kindFailure],
	}
	return item
}

func parseAskedRoutes(header string) (numbers []uint32) {
	for text := range strings.SplitSeq(header, ",") {
		number, err := strconv.ParseUint(strings.TrimSpace(text), 10, 32)
		if err == nil && len(numbers) < maxAskedRoutes && !slices.Contains(numbers, uint32(number)) {
			numbers = append(numbers, uint32(number))
		}
	}
	return numbers
}
