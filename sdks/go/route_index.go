// Finds the route of a call. Callers choose paths, so each table has a bound, and a name from a path must be earned.

package guardian

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	maxRoutes   = 200
	maxUnearned = 200
	maxProbes   = 8
	maxPaths    = 1000
)

type routeIndex struct {
	routes         map[string]*tally
	unearned       []*tally // the segments that are no route yet, the oldest first
	paths          pathMemory
	hasSeenPattern bool
	fullUntil      time.Duration // before this, no route can have become idle
}

// find returns the route that must count a result, or nil.
func (x *routeIndex) find(call *routeCall, status int, now time.Duration) *tally {
	switch call.origin {
	case originProbe:
		return x.findProbe(call.target, status, now)
	case originGRPC:
		name := grpcPrefix + strings.TrimPrefix(call.target, "/")
		if call.isEarned {
			return x.findOrAdd(name, now)
		}
		return x.known(name)
	case originJob:
		if call.target == "" {
			return x.findOrAdd(jobRoute, now)
		}
		return x.findOrAdd(jobRoute+" "+call.target, now)
	default:
		return x.findRequest(call, status, now)
	}
}

func (x *routeIndex) findRequest(call *routeCall, status int, now time.Duration) *tally {
	if !hasRoutes(call.method) {
		return nil
	}
	if call.pattern == "" && x.paths.isEmpty() {
		return x.findSegments(call, status, now)
	}

	// A subtree may hide a router whose middleware has refused the request, so it says less than an earlier match.
	hash := hashRequest(call.method, call.target)
	last := x.paths.recall(hash)
	if last != nil && (call.pattern == last.pattern || call.pattern == "" || isSubtree(call.pattern)) {
		return last
	}
	// A subtree also gets the paths that scanners try. If it is the only pattern, it tells no requests apart.
	isUnmatched := call.pattern == "" || isSubtree(call.pattern) && status == http.StatusNotFound
	if isUnmatched || !x.hasSeenPattern && matchesEveryPath(call.pattern) {
		return x.findSegments(call, status, now)
	}

	x.hasSeenPattern = true
	route := x.findOrAdd(call.method+" "+withoutMethod(call.pattern), now)
	if route != nil {
		route.pattern = call.pattern
		x.paths.remember(hash, route)
	}
	return route
}

// findSegments itself counts the results of segments that are no route yet.
func (x *routeIndex) findSegments(call *routeCall, status int, now time.Duration) *tally {
	if x.hasSeenPattern {
		return nil
	}
	name := appendSegments(make([]byte, 0, 64), call.method, call.target)
	if route := x.routes[string(name)]; route != nil {
		return route
	}

	place := slices.IndexFunc(x.unearned, func(entry *tally) bool { return entry.Name == string(name) })
	if place < 0 {
		if len(x.unearned) == maxUnearned {
			x.unearned = slices.Delete(x.unearned, 0, 1)
		}
		place = len(x.unearned)
		x.unearned = append(x.unearned, newTally(tallyKey{Name: string(name)}, now))
	}

	entry := x.unearned[place]
	counts := entry.past(now).Counts
	if status < http.StatusBadRequest && counts[kindSuccess]+counts[kindRedirect]+1 >= minResults && x.makeRoom(now) {
		x.unearned = slices.Delete(x.unearned, place, place+1)
		x.routes[entry.Name] = entry
		return entry
	}
	entry.add(call.result(status, now), nil)
	return nil
}

func (x *routeIndex) findProbe(path string, status int, now time.Duration) *tally {
	name := probePrefix + path
	if route := x.known(name); route != nil || status >= http.StatusBadRequest {
		return route
	}

	var probes []*tally
	for _, route := range x.routes {
		if strings.HasPrefix(route.Name, probePrefix) {
			probes = append(probes, route)
		}
	}
	if len(probes) >= maxProbes && x.dropIdlest(probes, now) > now {
		return nil
	}
	return x.findOrAdd(name, now)
}

func (x *routeIndex) known(name string) *tally {
	if route := x.routes[name]; route != nil {
		return route
	}
	return x.routes[printable(name, maxNameBytes)]
}

func (x *routeIndex) findOrAdd(name string, now time.Duration) *tally {
	route := x.known(name)
	if route == nil && x.makeRoom(now) {
		route = newTally(tallyKey{Name: printable(name, maxNameBytes)}, now)
		x.routes[route.Name] = route
	}
	return route
}

func (x *routeIndex) makeRoom(now time.Duration) bool {
	if len(x.routes) >= maxRoutes && now >= x.fullUntil {
		x.fullUntil = x.dropIdlest(slices.Collect(maps.Values(x.routes)), now)
	}
	return len(x.routes) < maxRoutes
}

// dropIdlest drops the route with the oldest call if it is idle, and returns the time from which it is.
func (x *routeIndex) dropIdlest(routes []*tally, now time.Duration) time.Duration {
	idlest := slices.MinFunc(routes, func(a, b *tally) int { return cmp.Compare(a.LastCall, b.LastCall) })
	idleAt := idlest.LastCall + routeMemory
	if idleAt <= now {
		delete(x.routes, idlest.Name)
		x.paths.forget(idlest)
	}
	return idleAt
}

// A pathMemory has the routes that requests have matched, by the hashes of the requests. A path that is used moves to
// the newer half, and the older half is dropped when the newer one is full.
type pathMemory struct{ newer, older map[uint64]*tally }

func (m *pathMemory) isEmpty() bool { return len(m.newer)+len(m.older) == 0 }

func (m *pathMemory) recall(hash uint64) *tally {
	if route := m.newer[hash]; route != nil {
		return route
	}
	route := m.older[hash]
	if route != nil {
		m.remember(hash, route)
	}
	return route
}

func (m *pathMemory) remember(hash uint64, route *tally) {
	delete(m.older, hash)
	if len(m.newer) >= maxPaths/2 && m.newer[hash] == nil {
		clear(m.older)
		m.newer, m.older = m.older, m.newer
	}
	m.newer[hash] = route
}

func (m *pathMemory) forget(dropped *tally) {
	isDropped := func(_ uint64, route *tally) bool { return route == dropped }
	maps.DeleteFunc(m.newer, isDropped)
	maps.DeleteFunc(m.older, isDropped)
}
