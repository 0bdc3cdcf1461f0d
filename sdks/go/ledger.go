// What the application has accepted and rejected.

package guardian

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// A Source says where a client has its configs from.
type Source string

// A stale or cached start turns into SourceCluster when a node sends current configs.
const (
	SourceCluster Source = "cluster" // a node with a leader, or a fake
	SourceStale   Source = "stale"   // a node that could not confirm that its configs are current
	SourceCache   Source = "cache"   // the cache file
	SourceFile    Source = "file"    // GUARDIAN_OFFLINE_FILE
)

// Status describes a client, for the health endpoint of an application. Its reasons have no secret values.
type Status struct {
	// Revision is the revision up to which the client has taken or refused all changes.
	Revision uint64
	// FromCache is true from a start from the cache until a node sends the configs.
	FromCache bool
	// Err is nil while the client is connected and works. Otherwise it is [ErrClosed], the panic of one of the client's
	// goroutines, or the failure of the last connection.
	Err error
	// Rejected has the reasons for the stable configs that the application refuses or cannot get, by key.
	Rejected map[string]string
	// RejectedCandidates has the reasons for rejected candidates, by the id of their change request.
	RejectedCandidates map[uint64]string
	// Source says where the configs are from. A later outage does not change it, but sets Err.
	Source Source
	// CacheErr is the failure of the last write of the cache, with the path. Changes arrive all the same.
	CacheErr error
}

// Status returns the present status, without I/O.
func (c *Client) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	source := c.snapshot.Load().source
	status := Status{
		Revision:           c.ledger.revision,
		FromCache:          source == SourceCache,
		Source:             source,
		Err:                cmp.Or(c.faultLocked(), c.connectionErr),
		CacheErr:           c.cacheErr,
		Rejected:           c.rejectedKeysLocked(),
		RejectedCandidates: map[uint64]string{},
	}
	if c.ctx.Err() != nil {
		status.Err = ErrClosed
	}
	for _, entry := range c.ledger.candidates {
		if entry.reason != "" {
			status.RejectedCandidates[entry.id] = entry.reason
		}
	}
	return status
}

// Reject rejects the newest running candidate. The client returns to the stable configs in the background, and needs no
// node for that. If no candidate runs, the keys of the last change are reported as rejected, and keep their values.
func (c *Client) Reject(reason string) {
	reason = oneLine(c.mask.apply(reason))
	c.settings.log().Warn("guardian: the application rejects the last change", "reason", reason)
	c.update(func() {
		if entry := c.ledger.newestRunning(); entry != nil {
			c.rejectLocked(entry, reason)
		} else {
			c.ledger.objection = reason
			c.reports.wanted++
		}
	})
}

func (c *Client) rejectLocked(entry *candidate, reason string) {
	entry.reason = cmp.Or(entry.reason, reason)
	c.reports.wanted++
	c.reconsiderLocked()
}

func (c *Client) rejectedKeysLocked() map[string]string {
	l, reasons := &c.ledger, map[string]string{}
	if objection := cmp.Or(l.objection, c.health.objection); objection != "" {
		for _, key := range l.lastChange {
			reasons[key] = objection
		}
	}
	for _, refusal := range uncovered(l.refusals, l.overlay()) {
		reasons[refusal.Key] = refusal.reason
	}
	for key, detail := range l.state.errors {
		reasons[key] = oneLine(detail)
	}
	return reasons
}

func (c *Client) acceptedConfig(key string) *config {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ledger.accepted.stable[key]
}

// boundConfigsLocked returns the accepted stable configs that a binding runs.
func (c *Client) boundConfigsLocked() configSet {
	bound := configSet{}
	values := c.snapshot.Load().values
	for i, b := range c.bindings {
		if stable := c.ledger.accepted.stable[b.key]; stable != nil && stable.has(values[i].source) {
			bound[b.key] = stable
		}
	}
	return bound
}

type ledger struct {
	// Only the worker writes these, so it may read them without the lock.
	revision   uint64
	state      state          // the last one that was tried
	accepted   state          // the last one whose stable configs the application took
	refusals   []*ConfigError // of the stable configs of state
	lastChange []string       // the keys of the last stable change
	heldBack   []string       // as of revision

	fallbacks  []*fallback  // those that the worker has not yet adopted
	objection  string       // the reason of a Reject of lastChange
	candidates []*candidate // the oldest first
}

type candidate struct {
	id         uint64
	changes    configSet // nil unless it runs or is being tried
	reason     string    // why it is rejected
	takenAt    time.Time // zero until the application has accepted it
	provenAt   time.Time // the start of the last health check that passed with it
	wasHealthy bool      // when it was tried, or since
	isPromoted bool      // it has ended by becoming stable
}

// candidate finds or adds an entry.
func (l *ledger) candidate(id uint64) *candidate {
	for _, entry := range l.candidates {
		if entry.id == id {
			return entry
		}
	}
	entry := &candidate{id: id}
	l.candidates = append(l.candidates, entry)
	return entry
}

// newest returns the newest running candidate that matches, or nil.
func (l *ledger) newest(matches func(*candidate) bool) *candidate {
	for _, entry := range slices.Backward(l.candidates) {
		if entry.changes != nil && entry.reason == "" && matches(entry) {
			return entry
		}
	}
	return nil
}

func (l *ledger) newestRunning() *candidate {
	return l.newest(func(*candidate) bool { return true })
}

// overlay returns the changes of all running candidates.
func (l *ledger) overlay() configSet {
	changes := configSet{}
	for _, entry := range l.candidates {
		maps.Copy(changes, entry.changes)
	}
	return changes
}

// retireCandidates takes rejected and ended candidates out of the overlay, and reports whether there were any.
func (l *ledger) retireCandidates() (retired bool) {
	for _, entry := range l.candidates {
		if entry.changes != nil && (entry.reason != "" || l.state.candidates[entry.id] == nil) {
			entry.isPromoted = entry.reason == "" && l.state.stable.with(entry.changes).equal(l.state.stable)
			entry.changes, retired = nil, true
		}
	}
	return retired
}

// forgetCandidates takes ended candidates out of the reports. A rejection outlasts the loss of the credential.
func (l *ledger) forgetCandidates() {
	l.candidates = slices.DeleteFunc(l.candidates, func(entry *candidate) bool {
		return l.state.candidates[entry.id] == nil && !(l.state.cutOff && entry.reason != "")
	})
}

// abandonTrial forgets what a trial may have left half done, so that the next pass tries it again.
func (l *ledger) abandonTrial() {
	l.refusals = nil
	for _, entry := range l.candidates {
		if entry.takenAt.IsZero() {
			entry.changes = nil
		}
	}
}

// accept makes s the state to return to, unless a candidate has hidden one of its changes from the application.
func (l *ledger) accept(s *state, overlay configSet) {
	for key := range overlay {
		if !s.stable[key].equal(l.accepted.stable[key]) {
			return
		}
	}
	l.accepted = *s
}

// uncovered returns the refusals that no candidate repairs.
func uncovered(refusals []*ConfigError, overlay configSet) []*ConfigError {
	return slices.DeleteFunc(slices.Clone(refusals), func(refusal *ConfigError) bool {
		_, covered := overlay[refusal.Key]
		return covered
	})
}
