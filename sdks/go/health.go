// Runs the health check, and finds the change that is to blame for a failure.
// See docs/development/rollout-rules.md#health-checks.

package guardian

import (
	"context"
	"fmt"
	"time"
)

const (
	checkInterval = time.Second
	// Checks may fail without consequence for these times: after the start, and after a candidate was blamed.
	startGrace    = time.Minute
	recoveryGrace = 5 * time.Second
)

type health struct {
	wanted            bool      // a check is due before its interval
	suspended         bool      // callbacks are running, so a check would see half of a change
	checkedAt         time.Time // the start of the last check that has ended
	candidatesMovedAt time.Time
	unprovenSince     time.Time // when a healthy application got a stable change; zero after a check has passed
	graceUntil        time.Time
	failing           bool
	reason            string // of the last check; empty if it passed
	objection         string // why the last stable change is blamed
}

func (h *health) passing() bool { return !h.checkedAt.IsZero() && h.reason == "" }

func (h *health) state() string {
	switch {
	case h.passing():
		return "ok"
	case h.failing:
		return "failing"
	}
	return "starting"
}

func (c *Client) startHealthChecks() {
	if c.settings.check != nil && c.poller == nil {
		c.update(func() { c.health.graceUntil = time.Now().Add(startGrace) })
		c.supervise(healthRoutine, c.runHealthChecks)
	}
}

func (c *Client) runHealthChecks() {
	var late <-chan error
	for c.ctx.Err() == nil && c.await(c.ctx, func() bool { return !c.health.suspended }) {
		c.update(func() { c.health.wanted = false })
		began, err := time.Now(), errHangs
		// A check that hangs counts as failing, and gets no successor until it returns.
		if late == nil || len(late) > 0 {
			ctx, cancel := context.WithTimeoutCause(c.ctx, callTimeout, errHangs)
			late, err = callGuarded(ctx, func() error { return c.settings.check(ctx) })
			cancel()
		}
		if c.ctx.Err() != nil {
			return
		}
		c.recordCheck(began, err)
		c.awaitFor(checkInterval, func() bool { return c.health.wanted })
	}
}

func (c *Client) recordCheck(began time.Time, err error) {
	var reason string
	if err != nil {
		reason = oneLine("the health check failed: " + c.mask.apply(fmt.Sprint(err)))
	}
	var before, after health
	c.update(func() {
		delete(c.faults, healthRoutine)
		before = c.health
		if err == nil {
			c.passLocked(began)
		} else if !c.health.suspended && !began.Before(c.health.candidatesMovedAt) {
			c.health.checkedAt, c.health.reason = began, reason
			c.blameLocked(reason)
		}
		after = c.health
		if after.state() != before.state() || before.checkedAt.IsZero() || after.objection != before.objection {
			c.reports.wanted++
		}
	})
	if err != nil && after.state() != before.state() {
		c.settings.log().Warn("guardian: the application is not healthy", "reason", reason)
	}
}

func (c *Client) passLocked(began time.Time) {
	h := &c.health
	h.checkedAt, h.graceUntil = began, time.Time{}
	h.failing, h.reason, h.objection = false, "", ""
	if !began.Before(h.unprovenSince) {
		h.unprovenSince = time.Time{}
	}
	for _, entry := range c.ledger.candidates {
		entry.wasHealthy = true
		if !entry.takenAt.IsZero() && !began.Before(entry.takenAt) {
			if entry.provenAt.IsZero() {
				c.reports.wanted++
			}
			entry.provenAt = began
		}
	}
}

func (c *Client) blameLocked(reason string) {
	h := &c.health
	if time.Now().Before(h.graceUntil) {
		return
	}
	unproven := !h.unprovenSince.IsZero()
	culprit := c.ledger.newest(func(entry *candidate) bool {
		return entry.wasHealthy && (entry.provenAt.IsZero() || !unproven)
	})
	h.failing = true
	if culprit != nil {
		c.rejectLocked(culprit, reason)
		h.graceUntil = time.Now().Add(recoveryGrace)
		// With another candidate the instance is only starting, or the failure would count against that rollout too.
		h.failing = c.ledger.newestRunning() == nil
	} else if unproven && h.objection == "" {
		h.objection = reason
	}
}
