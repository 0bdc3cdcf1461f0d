// Gives the table of routes its clock and its lock, and tells it of changes of the configs.

package guardian

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A routeCounter's lock may be taken under that of the client.
type routeCounter struct {
	startedAt    time.Time     // that of the meter
	clockAtStart time.Duration // above zero in a process that continues the clock of its predecessor
	// watches are those of the table, so that neither a request nor an evaluation needs its lock.
	watches atomic.Pointer[flagWatches]

	mu     sync.Mutex
	table  *routeTable
	latest time.Duration
}

func newRouteCounter(m *meter) *routeCounter {
	return &routeCounter{startedAt: m.startedAt, table: newRouteTable()}
}

func (r *routeCounter) now() time.Duration { return r.clockAtStart + time.Since(r.startedAt) }

// count gives a success the time at which its task has ended, which spares most calls a reading of the clock. The time
// of a long response is then that of the latest call or report.
func (r *routeCounter) count(call *routeCall, status int, t *task) {
	call.time = t.time
	now := r.clockAtStart + t.ended
	if kindOf(status) != kindSuccess || t.ended == 0 {
		now = r.now()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest = max(r.latest, now) // A later call may have got the lock first.
	r.table.count(call, status, r.latest)
}

func (r *routeCounter) use(action func(table *routeTable, now time.Duration)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest = max(r.latest, r.now())
	action(r.table, r.latest)
	r.watches.Store(r.table.watches(r.latest))
}

func (r *routeCounter) watchesFlags() bool {
	watches := r.watches.Load()
	return watches != nil && r.now() < watches.lastEnd
}

// report returns nil if the client counts no work, and has no counts from a predecessor either.
func (r *routeCounter) report(countsWork bool) (report *routesReport) {
	r.use(func(table *routeTable, now time.Duration) {
		if countsWork || !table.isEmpty() {
			report = table.report(now)
		}
	})
	return report
}

func (r *routeCounter) hasItems() bool {
	report := r.report(false)
	return report != nil && len(report.Items) > 0
}

// describeSwap compares two snapshots of flag providers, which have all changes that reach the application. The first
// configs of a process are no change.
func describeSwap(previous, next *Snapshot) (swap configSwap) {
	if previous.configs == nil || previous.generation == next.generation {
		return swap
	}
	swap.hasChanges = true
	swap.changedFlags = slices.DeleteFunc(previous.configs.differingKeys(next.configs), func(key string) bool {
		return !previous.configs[key].isFlag() && !next.configs[key].isFlag()
	})
	return swap
}

func (c *Client) noteSwapLocked(swap configSwap) {
	for _, entry := range c.ledger.candidates {
		if entry.changes != nil {
			swap.candidates = append(swap.candidates, entry.id)
		} else if entry.isPromoted {
			swap.promoted = append(swap.promoted, entry.id)
		}
		for key, change := range entry.changes {
			if change.isFlag() {
				swap.candidateFlags = append(swap.candidateFlags, key)
			}
		}
	}
	c.routes.use(func(table *routeTable, now time.Duration) { table.noteSwap(swap, now) })
}
