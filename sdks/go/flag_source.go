// Flags move on while another config is refused, so that a kill switch always arrives.

package guardian

import (
	"context"
	"sync"
)

// A FlagSource evaluates feature flags with [FlagSource.IsOn] and [FlagSource.Value]. Its other methods are for
// adapters, such as the OpenFeature provider in the module guardian.example/guardian/flags.
type FlagSource struct {
	client *Client
	inUse  sync.Once
}

// Flags returns the feature flags. From now on, the client reports that the application has the newest version of each
// flag that is not bound.
func (c *Client) Flags() *FlagSource {
	c.flags.inUse.Do(func() {
		c.update(func() {
			c.usage.hasProvider = true
			c.reviewUsageLocked()
		})
	})
	return &c.flags
}

// Snapshot is like [Client.Snapshot], but has the newest flags also during a refusal. It has no values for [Value.At].
func (f *FlagSource) Snapshot() *Snapshot { return f.client.Snapshot().flags }

// Next is like [Client.Next], for the snapshots of this source.
func (f *FlagSource) Next(ctx context.Context, after *Snapshot) (*Snapshot, error) {
	return f.client.awaitChange(ctx, after, func() *Snapshot { return f.client.snapshot.Load().flags })
}

// Observe counts an evaluation in the signal "flags". It is for an adapter that has its own evaluator.
func (f *FlagSource) Observe(ok bool) { f.client.Observe(flagsSignal, ok) }

// changedFlags returns the changes of flags from the accepted configs to the newest stable ones.
func (l *ledger) changedFlags() configSet {
	changes := configSet{}
	for _, key := range l.accepted.stable.differingKeys(l.state.stable) {
		if l.accepted.stable[key].isFlag() || l.state.stable[key].isFlag() {
			changes[key] = l.state.stable[key]
		}
	}
	return changes
}

// flagsAfter returns the providers' snapshot for a trial that succeeds. Only the worker calls it.
func (c *Client) flagsAfter(t *trial) *Snapshot {
	previous := c.snapshot.Load().flags
	next := *previous
	next.revision = c.ledger.state.revision
	next.errors = c.ledger.state.errors
	next.configs = t.configs
	if t.flagConfigs != nil {
		next.configs = t.flagConfigs
	}
	if !next.configs.equal(previous.configs) {
		next.generation++
	}
	return &next
}
