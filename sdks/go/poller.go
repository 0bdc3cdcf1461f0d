// Revalidates the values on use, for a client with a maximum age.

package guardian

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	minRefreshPause = 30 * time.Second
	maxRefreshPause = 2 * time.Minute
)

// A refresh has good values to fall back on, so it leaves a silent node early, and then pauses.
var refreshSilence = patient(time.Second)

type poller struct {
	polling sync.Mutex // guards stream and pause
	stream  *stream
	pause   time.Duration // after the last silence; zero after a success
	// polledAt is by the wall clock, because the monotonic one may stand still while the process is frozen.
	polledAt atomic.Int64
	interval atomic.Int64 // from polledAt to the next refresh
}

func newPoller(s *stream) *poller {
	p := &poller{stream: s}
	p.interval.Store(int64(s.settings.maxAge))
	return p
}

func (p *poller) awaitFirstState(ctx context.Context) {
	p.stream.attempt(streamRoutine, func() { p.stream.follow(ctx) })
	p.polledAt.Store(time.Now().UnixNano())
}

// refresh does not wait for another refresh, because its caller may be a callback of that one.
func (p *poller) refresh() {
	c := p.stream.Client
	if time.Since(time.Unix(0, p.polledAt.Load())).Abs() < time.Duration(p.interval.Load()) {
		return
	}
	if c.ctx.Err() != nil {
		c.warnIfClosed()
		return
	}
	if !p.polling.TryLock() {
		return
	}
	defer p.polling.Unlock()

	ctx, cancel := context.WithTimeoutCause(c.ctx, c.settings.timeout, errSilent)
	defer cancel()
	interval := c.settings.maxAge
	c.attempt(streamRoutine, func() {
		if err := p.askNodes(ctx); err == nil {
			p.pause = 0
		} else if isTimeout(err) {
			p.pause = max(min(2*p.pause, maxRefreshPause), minRefreshPause, c.settings.maxAge)
			interval = p.pause
			p.stream.lastID = "" // After a restore, the nodes need longer than this to say that they are behind it.
		}
	})
	p.interval.Store(int64(interval))
	p.polledAt.Store(time.Now().UnixNano())
	c.update(c.repeatFailedWriteLocked)
	_ = c.awaitAttempt(ctx) // The status has a failure of the worker.
}

// askNodes tries each node at most once, without pauses. After a failure, the stream stands at the next node.
func (p *poller) askNodes(ctx context.Context) (err error) {
	s := p.stream
	s.maxSilence = refreshSilence
	for range s.settings.servers {
		node := s.node
		if err = s.connect(ctx); err == nil || s.ctx.Err() != nil {
			return nil
		}
		err = s.fail(err)
		s.node = (node + 1) % len(s.settings.servers) // even if the node has asked for a later attempt
		if isFinal(err) || isTimeout(err) {
			break
		}
	}
	return err
}
