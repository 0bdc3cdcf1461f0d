// Rejects a candidate that has broken the instance and also cut it off, so that no abort can arrive.

package guardian

import (
	"fmt"
	"time"
)

const (
	recoveryWindow = time.Minute
	sampleInterval = time.Second
	stuckAfter     = 10 * time.Second
	minBad         = 5
	// shareMargin is by how much the share of bad work must exceed twice the earlier share of failures.
	shareMargin = 0.05
)

type workSample struct {
	at                      time.Time
	finished, failed, stuck uint64
}

// A workWindow has the samples of the last minute, after the newest one that is older.
type workWindow struct{ samples []workSample }

// judge adds a sample, and returns the reason against a candidate, or else an empty string.
func (w *workWindow) judge(sample workSample, contactAt time.Time, earlierFailures float64) string {
	w.samples = append(w.samples, sample)
	for len(w.samples) > 1 && sample.at.Sub(w.samples[1].at) >= recoveryWindow {
		w.samples = w.samples[1:]
	}
	first := w.samples[0]
	if min(sample.at.Sub(first.at), sample.at.Sub(contactAt)) < recoveryWindow {
		return ""
	}

	calls := sample.finished - first.finished + sample.stuck
	// A response that was cut off may have started before the window.
	bad := min(sample.failed-first.failed+sample.stuck, calls)
	isWorse := bad >= minBad && float64(bad) > float64(calls)*(2*earlierFailures+shareMargin)
	if calls < minResults || 2*bad <= calls && !isWorse {
		return ""
	}
	return fmt.Sprintf("the instance has reached no node for %.0f s, "+
		"and much more of its work has failed or is stuck than before", recoveryWindow.Seconds())
}

func (c *Client) noteContact() {
	c.locked(func() { c.contactAt = time.Now() })
}

func (c *Client) runRecovery() {
	var suspect *candidate
	hasSuspect := func() bool {
		suspect = c.ledger.newestRunning()
		return suspect != nil
	}
	for c.ctx.Err() == nil && c.await(c.ctx, hasSuspect) {
		c.watchCandidate(suspect)
	}
}

// watchCandidate returns when another candidate is the newest, or none. That one then gets a window of its own.
func (c *Client) watchCandidate(suspect *candidate) {
	var window workWindow
	isReplaced := func() bool { return c.ledger.newestRunning() != suspect }
	for c.ctx.Err() == nil {
		var contactAt time.Time
		c.locked(func() {
			contactAt = c.contactAt
			delete(c.faults, recoveryRoutine)
		})
		taken := c.taken(suspect)
		if reason := window.judge(c.meter.sample(), contactAt, taken.EarlierFailures); reason != "" && taken.HadWorked {
			c.update(func() { c.rejectLocked(suspect, reason) })
			c.settings.log().Warn("guardian: rejected a candidate", "reason", reason)
		}
		if c.awaitFor(sampleInterval, isReplaced) {
			return
		}
	}
}

func (c *Client) taken(suspect *candidate) (taken takenCandidate) {
	c.routes.use(func(table *routeTable, _ time.Duration) { taken = table.candidates[suspect.id] })
	return taken
}
