// The body of a report, within the limits of docs/fleet.md.

package guardian

import (
	"maps"
	"slices"
	"time"
)

const maxReportItems = 16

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
		Signals:   c.signals.counts(),
	}
	if c.settings.check != nil {
		r.Health = verdict{State: c.health.state(), Reason: c.health.reason}
	}
	rejected := c.rejectedKeysLocked()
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
			r.Changes = append(r.Changes, candidateReport{ID: entry.id, verdict: verdict{State: "applied"}, ProvenMS: &ms})
		}
	}
	r.Changes, r.Pending = firstItems(r.Changes), firstItems(r.Pending)
	return r
}

func firstItems[T any](items []T) []T { return items[:min(len(items), maxReportItems)] }
