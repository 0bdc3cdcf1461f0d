// Counts the events of a signal that all cores write at once.

package guardian

import (
	"sync"
	"sync/atomic"
)

const (
	stripeCount = 128
	// stripeBytes keeps two stripes out of one pair of cache lines, which processors fetch together.
	stripeBytes = 128
)

// A stripedCounter gives each core its own counts. Go has no storage for a core but that of a [sync.Pool]. The pool
// only lends the stripes, so no count is lost when it drops one.
type stripedCounter struct {
	pool    sync.Pool
	lent    atomic.Uint32
	stripes [stripeCount]atomic.Pointer[stripe]
}

type stripe struct {
	good, bad atomic.Uint64
	_         [stripeBytes - 16]byte
}

func (c *stripedCounter) count(ok bool) {
	s, _ := c.pool.Get().(*stripe)
	if s == nil {
		s = c.lend()
	}
	events := &s.bad
	if ok {
		events = &s.good
	}
	if before := events.Load(); events.CompareAndSwap(before, before+1) {
		c.pool.Put(s)
	} else {
		events.Add(1) // Another core has this stripe too, so the next event takes a different one.
	}
}

func (c *stripedCounter) lend() *stripe {
	slot := &c.stripes[c.lent.Add(1)%stripeCount]
	if slot.Load() == nil {
		slot.CompareAndSwap(nil, new(stripe))
	}
	return slot.Load()
}

func (c *stripedCounter) read() (counts signalCounts) {
	for i := range c.stripes {
		if s := c.stripes[i].Load(); s != nil {
			bad := s.bad.Load()
			counts.Bad += bad
			counts.Total += bad + s.good.Load()
		}
	}
	return counts
}
