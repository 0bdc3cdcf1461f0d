// The body of a report, within the limits of InstanceReport in openapi.yaml.

package guardian

import (
	"maps"
	"slices"
	"time"
)

const (
	maxReportItems = 16
	maxUnusedKeys  = 100
	maxStartKeys   = 100
)

type report struct {
	BootID    string                  `json:"boot_id"`
	SDK       string                  `json:"sdk"`
	Revision  uint64                  `json:"applied_revision"`
	Labels    map[string]string       `json:"labels,omitempty"`
	Keys      []string                `json:"keys,omitempty"`
	Prefixes  []string                `json:"prefixes,omitempty"`
	Consumers []string                `json:"consumers,omitempty"`
	Rejected  []rejectedKey           `json:"rejected,omitempty"`
	Changes   []candidateReport       `json:"changes,omitempty"`
	Pending   []uint64                `json:"pending"`
	Health    verdict                 `json:"health"`
	Signals   map[string]signalCounts `json:"signals,omitempty"`

	Measures      *measures `json:"measures,omitempty"`
	HeldBack      []string  `json:"held_back,omitempty"`
	HeldBackSince uint64    `json:"held_back_since,omitempty"`
	Unused        []string  `json:"unused,omitempty"`
	NeedsRestart  []string  `json:"needs_restart,omitempty"`
	AtStart       []string  `json:"at_start,omitempty"`
	Crash         string    `json:"crash,omitempty"`

	Routes   *routesReport `json:"routes,omitempty"`
	Used     []string      `json:"used,omitempty"`
	UsesMore bool          `json:"uses_more,omitempty"`
}

type rejectedKey struct {
	Key    string `json:"key"`
	Reason string `json:"reason"`
}

type verdict struct {
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
}

type candidateReport struct {
	ID uint64 `json:"id"`
	verdict
	ProvenMS *int64 `json:"proven_ms,omitempty"`
}

func (c *Client) reportLocked() *report {
	unused, atStart := c.unusedKeysLocked(), c.keysOnlyForStartLocked()
	r := &report{
		BootID:    c.instance.bootID,
		SDK:       sdkName,
		Revision:  c.ledger.revision,
		Labels:    c.settings.labels,
		Keys:      c.settings.keys,
		Prefixes:  c.settings.prefixes,
		Consumers: c.settings.consumers,
		Pending:   []uint64{},
		Health:    verdict{State: "ok"},

		HeldBack:     firstItems(c.ledger.heldBack),
		Unused:       unused[:min(len(unused), maxUnusedKeys)],
		NeedsRestart: firstItems(c.keysNeedingRestartLocked()),
		AtStart:      atStart[:min(len(atStart), maxStartKeys)],
	}
	if len(c.ledger.heldBack) > maxReportItems {
		r.HeldBackSince = c.ledger.accepted.revision
	}
	if trace := c.closingPanic; trace != nil && trace.inMain {
		r.Crash = oneLine("panic in " + trace.function + ", at " + trace.place)
	}
	if c.settings.check != nil {
		r.Health = verdict{State: c.health.state(), Reason: c.health.reason}
	}
	rejected := c.rejectedKeysLocked()
	for key, failure := range c.reports.failedBinds {
		if rejected[key] == "" && time.Now().Before(failure.until) {
			rejected[key] = failure.reason
		}
	}
	for _, key := range firstItems(slices.Sorted(maps.Keys(rejected))) {
		r.Rejected = append(r.Rejected, rejectedKey{Key: key, Reason: rejected[key]})
	}
	for _, entry := range c.ledger.candidates {
		provenAt := entry.provenAt
		if c.settings.check == nil && !entry.takenAt.IsZero() {
			provenAt = time.Now()
		}
		switch {
		case entry.reason != "":
			r.Changes = append(r.Changes, candidateReport{ID: entry.id, verdict: verdict{"rejected", entry.reason}})
		case provenAt.IsZero():
			r.Pending = append(r.Pending, entry.id)
		default:
			ms := provenAt.Sub(entry.takenAt).Milliseconds()
			r.Changes = append(r.Changes, candidateReport{ID: entry.id, State: "applied", ProvenMS: &ms})
		}
	}
	r.Changes, r.Pending = firstItems(r.Changes), firstItems(r.Pending)
	return r
}

// readCounters puts the measures and the signals into a report, and returns a number that grows with each event of
// the work or of a signal. It may log, so it runs without the client's lock.
func (c *Client) readCounters(r *report) (events uint64) {
	reading, newlySlow := c.meter.read(c.settings.slowAfter)
	for range newlySlow {
		c.Observe(slowSignal, false)
	}
	r.Measures = reading
	r.Signals, events = c.signals.read(reading)
	if work := reading.Work; work != nil {
		events += work.Started + work.Finished + work.Failed
	}
	return events
}

func firstItems[T any](items []T) []T { return items[:min(len(items), maxReportItems)] }
