// Decides which configs to try for a state. One goroutine does so at a time, and it exists only while there is work.

package guardian

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// reportWait bounds the wait for the report of a pending candidate or a failed bind.
var reportWait = patient(time.Second)

type worklist struct {
	state        *state // the newest; those between two passes are skipped
	revision     uint64 // that of state, or of a later heartbeat
	dirty        bool   // whether there is more news than a heartbeat
	usageGrew    bool   // whether there is a new binding or provider
	wanted, done uint64 // the worker runs while they differ
}

func (c *Client) newestState() *state {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.work.state
}

func (c *Client) submitLocked(s *state) {
	c.work.state, c.work.revision = s, s.revision
	c.reconsiderLocked()
}

func (c *Client) reconsiderLocked() {
	c.work.dirty = true
	c.wakeLocked()
}

// reviewUsageLocked brings the cache and the held-back keys up to date. A fake needs neither.
func (c *Client) reviewUsageLocked() {
	if c.cache != nil {
		c.work.usageGrew = true
		c.wakeLocked()
	}
}

func (c *Client) wakeLocked() {
	if c.work.wanted == c.work.done && c.ctx.Err() == nil {
		c.supervise(workerRoutine, c.runWorker)
	}
	c.work.wanted++
}

// awaitWork waits for all that was submitted before the call.
func (c *Client) awaitWork(ctx context.Context) bool {
	c.mu.Lock()
	wanted := c.work.wanted
	c.mu.Unlock()
	return c.await(ctx, func() bool { return c.work.done >= wanted })
}

// awaitAttempt is like awaitWork, but also ends when the worker fails, because it may do so again and again.
func (c *Client) awaitAttempt(ctx context.Context) (fault error) {
	var wanted uint64
	c.locked(func() { wanted = c.work.wanted })
	c.await(ctx, func() bool {
		fault = c.faults[workerRoutine]
		return c.work.done >= wanted || fault != nil
	})
	return fault
}

func (c *Client) runWorker() {
	for more := true; more; {
		var work worklist
		c.update(func() {
			if c.faults[workerRoutine] != nil {
				c.ledger.abandonTrial()
				c.work.dirty = true
			}
			work = c.work
			c.work.dirty, c.work.usageGrew = false, false
		})
		if work.dirty {
			c.take(work.state)
		}
		closed := c.ctx.Err() != nil
		if work.dirty || work.usageGrew || closed {
			c.saveCache()
		}
		if closed {
			return
		}
		c.update(func() {
			heldBack := c.heldBackKeysLocked()
			c.ledger.revision = work.revision
			c.reports.enabled = !work.state.isProvisional()
			// The revision of a heartbeat waits for the next report.
			if work.dirty || !slices.Equal(heldBack, c.ledger.heldBack) {
				c.reports.wanted++
			}
			c.ledger.heldBack = heldBack
			delete(c.faults, workerRoutine)
			c.work.done = work.wanted
			more = c.work.done < c.work.wanted
		})
	}
}

func (c *Client) take(s *state) {
	c.mask.learn(s, c.ledger.accepted.stable, c.isUsed)
	c.catchUpCallbacks()
	for key, detail := range s.errors {
		if c.ledger.state.errors[key] != detail {
			c.settings.log().Warn("guardian: a config is unavailable", "key", key, "reason", detail)
		}
	}
	c.takeStable(s)
	for _, id := range slices.Sorted(maps.Keys(s.candidates)) {
		c.takeCandidate(s, id)
	}
	if !s.isProvisional() && c.ctx.Err() == nil {
		c.routes.use(func(table *routeTable, _ time.Duration) { table.noteCaughtUp() })
	}
}

func (c *Client) saveCache() {
	accepted := c.ledger.accepted
	if c.cache == nil || accepted.stable == nil || c.ledger.state.isProvisional() {
		return
	}
	var flags, bound configSet
	c.locked(func() {
		flags, bound = c.deliveredFlagsLocked(), c.boundConfigsLocked()
		if c.usage.hasProvider {
			accepted.flagsRevision = c.ledger.state.revision
		}
	})
	if accepted.isProvisional() && len(flags) == 0 {
		return
	}
	accepted.stable = accepted.stable.with(flags)
	c.cache.warnOfWithheld(bound)

	var failure, previous error
	err := guard(func() error { return c.cache.write(&accepted, bound) })
	if err != nil {
		failure = fmt.Errorf("cannot write the cache %s: %w", c.cache.path, err)
	}
	c.update(func() { previous, c.cacheErr = c.cacheErr, failure })
	if failure != nil && previous == nil {
		c.settings.log().Warn("guardian: cannot write the cache", "path", c.cache.path, "error", err)
	}
}

// repeatFailedWriteLocked does not wait for a change. The last one may be a kill, which a restart must not undo.
func (c *Client) repeatFailedWriteLocked() {
	if c.cacheErr != nil {
		c.reviewUsageLocked()
	}
}

func (c *Client) runCacheRetries() {
	for c.ctx.Err() == nil && c.await(c.ctx, func() bool { return c.cacheErr != nil }) {
		if !c.awaitFor(cacheRetryInterval, func() bool { return c.cacheErr == nil }) {
			c.update(c.repeatFailedWriteLocked)
		}
	}
}

// takeStable runs the stable configs of s with the candidates that go on, or else the last accepted ones.
func (c *Client) takeStable(s *state) {
	l := &c.ledger
	changed := l.state.stable.differingKeys(s.stable)
	var overlay configSet
	var wasHealthy bool
	var hasNews bool
	c.update(func() {
		if len(changed) > 0 {
			l.lastChange, l.objection, c.health.objection = changed, "", ""
		}
		hasNews = l.adoptFallbacks() || len(changed) > 0
		l.state = *s
		if l.retireCandidates() {
			c.health.candidatesMovedAt = time.Now()
		}
		overlay, wasHealthy, c.health.suspended = l.overlay(), c.health.passing(), true
	})
	before := c.snapshot.Load()
	refusals := l.refusals
	if hasNews || len(uncovered(refusals, overlay)) == 0 {
		failures := c.try(&trial{configs: s.stable.with(overlay), revision: s.revision})
		if c.ctx.Err() != nil {
			return
		}
		if hasNews || len(failures) > 0 {
			refusals = failures
		}
		c.logFailures("guardian: refused a change", failures)
		if len(failures) == 0 {
			c.update(func() { l.accept(s, overlay) })
		}
	}
	if len(uncovered(refusals, overlay)) > 0 {
		back := &trial{configs: l.accepted.stable.with(overlay), revision: l.accepted.revision, forced: true}
		back.flagConfigs = l.accepted.stable.with(l.changedFlags()).with(overlay)
		c.logFailures("guardian: a failure while returning to the accepted configs", c.try(back))
	}
	c.update(func() {
		l.refusals = refusals
		l.forgetCandidates()
		c.health.suspended = false
		if len(changed) > 0 && wasHealthy && c.snapshot.Load().generation != before.generation {
			c.health.unprovenSince = time.Now()
		}
	})
}

// takeCandidate tries a candidate that is new, or whose documents have changed.
func (c *Client) takeCandidate(s *state, id uint64) {
	offer := s.candidates[id]
	entry := c.announce(s, id)
	if entry == nil {
		return
	}
	var failures []*ConfigError
	for _, key := range slices.Sorted(maps.Keys(offer.errors)) {
		failures = append(failures, c.configError(key, errors.New(offer.errors[key])))
	}
	var overlay configSet
	c.update(func() {
		entry.changes, entry.wasHealthy = offer.changes, c.health.passing()
		overlay, c.health.suspended = c.ledger.overlay(), true
	})
	if len(failures) == 0 {
		failures = c.try(&trial{configs: s.stable.with(overlay), revision: s.revision, candidate: entry})
	}
	if c.ctx.Err() != nil {
		return
	}
	c.logFailures("guardian: rejected a candidate", failures)
	c.update(func() {
		c.health.suspended, c.health.candidatesMovedAt = false, time.Now()
		if len(failures) > 0 {
			entry.changes = nil
			c.rejectLocked(entry, failures[0].reason)
			return
		}
		entry.takenAt = time.Now()
		if len(uncovered(c.ledger.refusals, overlay)) > 0 {
			c.ledger.refusals = nil // the application has changed its mind
		}
		c.ledger.accept(s, overlay)
	})
}

// announce reports a candidate as pending, so that a crash counts against it. It returns nil if there is nothing to try.
func (c *Client) announce(s *state, id uint64) *candidate {
	var entry *candidate
	var report uint64
	c.update(func() {
		entry = c.ledger.candidate(id)
		offer := s.candidates[id]
		if entry.reason != "" || entry.changes != nil && entry.changes.equal(offer.changes) && len(offer.errors) == 0 {
			entry = nil
			return
		}
		entry.takenAt, entry.provenAt = time.Time{}, time.Time{}
		if !c.reports.enabled {
			c.reports.enabled, c.ledger.revision = true, s.revision
		}
		c.reports.wanted++
		report = c.reports.wanted
	})
	c.awaitFor(reportWait, func() bool { return c.reports.answered >= report })
	if c.newestState().candidates[id] == nil {
		return nil // it has ended meanwhile
	}
	return entry
}

func (c *Client) logFailures(message string, failures []*ConfigError) {
	if c.ctx.Err() != nil {
		return
	}
	for _, failure := range failures {
		c.settings.log().Warn(message, "reason", failure.reason)
	}
}
