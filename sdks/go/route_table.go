// The counts of all routes and variants, and what changes of the configs mean for them. It has no clock, lock or I/O.

package guardian

import (
	"cmp"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	maxVariants = 200
	watchTime   = 15 * time.Minute
	forever     = time.Duration(math.MaxInt64)
)

type routeTable struct {
	routeIndex
	all      *tally // nil before the first request
	variants map[tallyKey]*tally

	asked         []uint32 // the numbers in the last Guardian-Routes
	isAskedForAll bool     // by Guardian-All-Routes in the same response

	changedAt      time.Duration
	flagsChangedAt map[string]time.Duration
	candidateFlags []string
	candidates     map[uint64]takenCandidate
	inherited      map[uint64]takenCandidate // those of the previous process that this one has not got yet
}

type takenCandidate struct {
	Since           time.Duration
	HadWorked       bool    // whether most work succeeded before
	EarlierFailures float64 // the share of that work that failed
}

// A configSwap says how the running configs are about to differ.
type configSwap struct {
	hasChanges     bool
	changedFlags   []string
	candidates     []uint64 // those that run afterwards
	candidateFlags []string
	promoted       []uint64 // those that have become stable
}

func newRouteTable() *routeTable {
	paths := pathMemory{newer: map[uint64]*tally{}, older: map[uint64]*tally{}}
	return &routeTable{
		routes:         map[string]*tally{},
		paths:          paths,
		variants:       map[tallyKey]*tally{},
		changedAt:      -routeMemory,
		flagsChangedAt: map[string]time.Duration{},
		candidates:     map[uint64]takenCandidate{},
		inherited:      map[uint64]takenCandidate{},
	}
}

func (t *routeTable) isEmpty() bool { return t.all == nil && len(t.routes)+len(t.unearned) == 0 }

// entries returns all tallies that may be reported.
func (t *routeTable) entries() []*tally {
	entries := slices.AppendSeq(slices.Collect(maps.Values(t.routes)), maps.Values(t.variants))
	if t.all != nil {
		entries = append(entries, t.all)
	}
	return entries
}

func (t *routeTable) count(call *routeCall, status int, now time.Duration) {
	result := call.result(status, now)
	result.followsChange = now-t.changedAt <= repairTime
	route := t.find(call, status, now)
	var all *tally
	isRequest := call.origin == originHTTP || call.origin == originGRPC
	if isRequest && (route != nil || status != http.StatusNotFound) {
		if t.all == nil {
			t.all = newTally(tallyKey{Name: allRequests}, now)
		}
		all = t.all
	}

	// Variants come first, because they may take the past of the call's route from before this result.
	for chosen := range call.variants.all {
		for _, parent := range [...]*tally{route, all} {
			if entry := t.variantOf(parent, chosen, now); entry != nil {
				entry.add(result, cmp.Or(route, all))
			}
		}
	}
	if route != nil {
		route.add(result, nil)
	}
	if all != nil {
		all.add(result, nil)
	}
}

// variantOf returns nil if there is no parent, or no room.
func (t *routeTable) variantOf(parent *tally, chosen flagVariant, now time.Duration) *tally {
	if parent == nil {
		return nil
	}
	key := tallyKey{Name: parent.Name, Flag: chosen.flag, Variant: chosen.variant}
	if t.variants[key] == nil && len(t.variants) < maxVariants {
		t.variants[key] = newTally(key, now)
	}
	return t.variants[key]
}

func (t *routeTable) noteSwap(swap configSwap, now time.Duration) {
	for id, taken := range t.candidates {
		if !slices.Contains(swap.candidates, id) {
			delete(t.candidates, id)
			if !slices.Contains(swap.promoted, id) {
				t.dropRuns(taken.Since)
			}
		}
	}

	// A process that takes the candidate of its predecessor has got nothing new.
	isNews := swap.hasChanges
	for _, id := range swap.candidates {
		if taken, isInherited := t.inherited[id]; isInherited {
			delete(t.inherited, id)
			t.candidates[id], isNews = taken, false
		} else if _, isKnown := t.candidates[id]; !isKnown {
			t.candidates[id] = t.newCandidate(now)
		}
	}

	if isNews {
		t.changedAt = now
		for _, flag := range swap.changedFlags {
			t.flagsChangedAt[flag] = now
		}
	}
	t.candidateFlags = swap.candidateFlags
	t.forgetFlags(now)
}

// noteCaughtUp follows the trial of all that a node offers. Any other candidate of the predecessor has ended.
func (t *routeTable) noteCaughtUp() {
	for _, taken := range t.inherited {
		t.dropRuns(taken.Since)
	}
	clear(t.inherited)
}

func (t *routeTable) dropRuns(since time.Duration) {
	for _, entry := range append(t.entries(), t.unearned...) {
		entry.dropRuns(since)
	}
}

func (t *routeTable) newCandidate(now time.Duration) takenCandidate {
	var counts resultCounts
	if t.all != nil {
		counts = t.all.past(now).Counts
	}
	for name, route := range t.routes {
		if name == jobRoute || strings.HasPrefix(name, jobRoute+" ") {
			counts = counts.plus(route.past(now).Counts)
		}
	}
	return takenCandidate{
		Since:           now,
		HadWorked:       counts.total() >= minResults && 2*counts[kindFailure] < counts.total(),
		EarlierFailures: float64(counts[kindFailure]) / float64(max(counts.total(), 1)),
	}
}

// flagWatches has the times from which flags are no longer watched. It never changes.
type flagWatches struct {
	ends    map[string]time.Duration
	lastEnd time.Duration
}

// watches returns nil if no flag is watched.
func (t *routeTable) watches(now time.Duration) *flagWatches {
	w := &flagWatches{ends: map[string]time.Duration{}}
	for flag, changedAt := range t.flagsChangedAt {
		w.ends[flag], w.lastEnd = changedAt+watchTime, max(w.lastEnd, changedAt+watchTime)
	}
	for _, flag := range t.candidateFlags {
		w.ends[flag], w.lastEnd = forever, forever
	}
	if w.lastEnd <= now {
		return nil
	}
	return w
}

func (t *routeTable) forgetFlags(now time.Duration) {
	maps.DeleteFunc(t.flagsChangedAt, func(_ string, changedAt time.Duration) bool { return now-changedAt >= watchTime })
	if len(t.inherited) == 0 { // Otherwise a flag may be about to return with its candidate.
		watches := t.watches(now)
		maps.DeleteFunc(t.variants, func(key tallyKey, _ *tally) bool { return watches == nil || watches.ends[key.Flag] <= now })
	}
}
