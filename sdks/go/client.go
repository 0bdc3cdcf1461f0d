// Package guardian keeps typed configs of a Guardian cluster current, and takes part in their rollouts.
//
//	g, err := guardian.Open(ctx, guardian.Service("checkout"), guardian.Prefix("checkout."))
//	...
//	defer g.Close()
//	limits, err := guardian.Bind[Limits](g, "checkout.limits")
//	...
//	n := limits.Get().MaxItems
//
// A change is taken only if every bound key parses and validates, and its callbacks succeed. Otherwise the old values
// stay, and the cluster learns the reason. All types are safe for concurrent use.
package guardian

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const sdkName = "go/0.6.0"

// closeTimeout leaves a margin to the two seconds that Close promises.
var closeTimeout = patient(1800 * time.Millisecond)

// A Client follows the configs of one environment, and reports as one instance. Create it with [Open] or [NewFake].
type Client struct {
	snapshot atomic.Pointer[Snapshot] // stored only under mu
	poller   *poller                  // nil without MaxAge
	api      *api                     // nil in a fake and with an offline file
	cache    *cache                   // nil if api is
	instance *instance                // nil if the client does not report
	settings settings
	mask     mask
	signals  signals
	meter    *meter
	routes   *routeCounter
	usage    usage
	flags    FlagSource

	ctx           context.Context // ends at Close
	cancel        context.CancelFunc
	goroutines    sync.WaitGroup
	closeOnce     sync.Once
	warnedOfClose atomic.Bool

	// mu guards the fields below. It is never held during I/O, logging, or code of the application.
	mu            sync.Mutex
	updated       chan struct{} // closed and replaced by update
	bindings      []binding     // only grows
	callbacks     []*callback   // only grows
	streamIsOpen  bool          // a node has accepted the ordinary stream
	connectionErr error
	cacheErr      error
	faults        map[routine]error // the panic of each routine that has not worked since
	nodeErrors    map[string]error  // the last failure of each server
	staleAt       time.Time         // from when an outage makes flags stale; zero while a node with a leader is heard
	contactAt     time.Time         // of the last event on the stream, or response to a report
	work          worklist
	ledger        ledger
	health        health
	reports       reportQueue
	usedKeys      usedKeys
	closingPanic  *panicTrace // the panic during which Close was called, if any
}

// Open connects to the cluster, and returns when it has the configs. Options win over the GUARDIAN_* variables.
//
// If no node sends current configs within the [Timeout], the client asks all nodes for their last stable configs, for
// up to two seconds. It starts from the newest of these and its cache, and goes on connecting. Without either, the
// error is [ErrUnavailable]. A final refusal, such as that of a wrong API key, is a [*ServerError]. ctx bounds the
// whole start, and only that: the client runs until [Client.Close]. A node that has accepted the client by the timeout
// gets two more seconds before the others are asked.
//
// If GUARDIAN_OFFLINE_FILE names an export, the client reads that file once, and uses no server and no cache.
func Open(ctx context.Context, options ...Option) (*Client, error) {
	c := newClient(options)
	if err := c.start(ctx); err != nil {
		c.stop()
		return nil, fmt.Errorf("guardian: %w", err)
	}
	return c, nil
}

// Close reports the shutdown to the cluster and ends the client's goroutines, within two seconds. It does not wait for
// a callback, so a callback may call it. Values stay readable. Close may be repeated, and always returns nil.
//
// If Close is deferred and the main goroutine panics, it reports a crash with the place of the panic, and no shutdown.
// The panic goes on unchanged. On another goroutine, it reports the shutdown later if the process survives the panic.
func (c *Client) Close() error {
	c.closeOnce.Do(func() {
		c.stop()
		if c.api != nil {
			c.settings.log().Info("guardian: the client is closed")
		}
	})
	return nil
}

func (c *Client) stop() {
	trace := tracePanic()
	c.update(func() {
		c.closingPanic = trace
		c.repeatFailedWriteLocked()
		c.cancel()
	})

	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	go func() {
		c.goroutines.Wait()
		// After the deadline, the slot may already belong to the next process.
		if c.instance != nil && trace == nil && ctx.Err() == nil {
			c.attempt(reporterRoutine, c.saveRoutes)
		}
		cancel()
	}()
	<-ctx.Done()

	if c.api != nil {
		c.api.transport.CloseIdleConnections()
	}
	if c.instance != nil {
		c.instance.release()
	}
}

func (c *Client) warnIfClosed() {
	if c.api != nil && c.ctx.Err() != nil && !c.warnedOfClose.Swap(true) {
		c.settings.log().Warn("guardian: the client is closed but still in use; its values no longer change")
	}
}

func newClient(options []Option) *Client {
	c := &Client{settings: newSettings(options), meter: newMeter(), updated: make(chan struct{})}
	c.routes = newRouteCounter(c.meter)
	c.flags.client = c
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.snapshot.Store(&Snapshot{client: c, flags: &Snapshot{client: c}})
	c.faults = map[routine]error{}
	c.nodeErrors = map[string]error{}
	c.usage.atStart = map[string]document{}
	c.usage.startKeys = map[string]bool{}
	c.usedKeys = newUsedKeys()
	c.reports.failedBinds = map[string]failedBind{}
	return c
}

// update runs change under the lock, and makes all callers of await look again.
func (c *Client) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	close(c.updated)
	c.updated = make(chan struct{})
}

// locked runs read under the lock, and releases that even after a panic.
func (c *Client) locked(read func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	read()
}

// await waits for a condition, which it evaluates under the lock. It returns false if ctx or the client ends first.
func (c *Client) await(ctx context.Context, condition func() bool) bool {
	for {
		var holds bool
		var updated chan struct{}
		c.locked(func() { holds, updated = condition(), c.updated })
		if holds {
			return true
		}
		select {
		case <-updated:
		case <-ctx.Done():
			return false
		case <-c.ctx.Done():
			return false
		}
	}
}

func (c *Client) awaitFor(limit time.Duration, condition func() bool) bool {
	ctx, cancel := context.WithTimeout(c.ctx, limit)
	defer cancel()
	return c.await(ctx, condition)
}
