// Tells flag providers when their flags may be out of date.

package guardian

import (
	"cmp"
	"context"
	"time"
)

// outageGrace is long enough for a move to another node, and for an election.
const outageGrace = 5 * time.Second

// AwaitStale waits until the flags may be out of date: after five seconds without a node that has a leader, or after a
// start from the cache or from stale configs. The error is that of ctx, or [ErrClosed].
func (f *FlagSource) AwaitStale(ctx context.Context) error {
	c := f.client
	for ctx.Err() == nil && c.ctx.Err() == nil {
		var staleAt time.Time
		inOutage := c.await(ctx, func() bool {
			staleAt = c.staleAt
			return !staleAt.IsZero()
		})
		if inOutage && !time.Now().Before(staleAt) {
			return nil
		}
		grace, cancel := context.WithDeadline(ctx, staleAt)
		c.await(grace, func() bool { return c.staleAt.IsZero() })
		cancel()
	}
	return cmp.Or(ctx.Err(), ErrClosed)
}

// AwaitCurrent waits until the client has the flags of a node with a leader. The error is that of ctx, or [ErrClosed].
func (f *FlagSource) AwaitCurrent(ctx context.Context) error {
	c := f.client
	isCurrent := func() bool { return c.staleAt.IsZero() || time.Now().Before(c.staleAt) }
	if c.await(ctx, isCurrent) && c.awaitWork(ctx) {
		return nil
	}
	return cmp.Or(ctx.Err(), ErrClosed)
}

func (c *Client) noteLeaderLocked(isHeard bool) {
	if isHeard {
		c.staleAt = time.Time{}
	} else if c.staleAt.IsZero() {
		c.staleAt = time.Now().Add(outageGrace)
	}
}
