// Revalidates the values on use, for a client with a maximum age.

package guardian

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

type poller struct {
	polling sync.Mutex // guards stream
	stream  *stream
	// polledAt is by the wall clock, because the monotonic one may stand still while the process is frozen.
	polledAt atomic.Int64
}

// refresh does not wait for another refresh, because its caller may be a callback of that one.
func (p *poller) refresh() {
	c := p.stream.Client
	if time.Since(time.Unix(0, p.polledAt.Load())).Abs() < c.settings.maxAge || !p.polling.TryLock() {
		return
	}
	defer p.polling.Unlock()
	ctx, cancel := context.WithTimeout(c.ctx, c.settings.timeout)
	defer cancel()
	p.poll(ctx)
	c.awaitWork(ctx)
}

func (p *poller) poll(ctx context.Context) {
	p.stream.follow(ctx)
	p.polledAt.Store(time.Now().UnixNano())
}
