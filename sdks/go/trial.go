// Tries one set of configs on the application: parsers, then callbacks, then the swap of the snapshot.

package guardian

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// callTimeout is the time for the callbacks of one change together, and for one health check.
var callTimeout = patient(10 * time.Second)

var (
	errHangs     = fmt.Errorf("the call did not return within %v", callTimeout)
	errStillBusy = errors.New("a callback still hangs in an earlier change")
)

type binding struct {
	key          string
	parse        func(document) (any, error)
	setShortcut  func(value any)
	defaultValue any  // a *T, or nil if the config must exist
	isLive       bool // false if it only validates the changes of a value for the start
}

type callback struct {
	key     string
	binding int
	call    func(value any) error
	given   document // the source of its last value; only the worker uses this
	hanging atomic.Bool
}

type trial struct {
	configs     configSet
	revision    uint64
	candidate   *candidate // the one on trial, if any
	forced      bool       // failures do not stop it, and a binding that fails keeps its value
	flagConfigs configSet  // for flag providers; nil if they get configs

	values    []boundValue
	visited   int // the number of callbacks that were considered
	called    []*callback
	defaulted []string // the keys that return to their default
	failures  []*ConfigError
}

func (t *trial) stopped() bool { return len(t.failures) > 0 && !t.forced }

// try returns the failures. Bindings and callbacks that are added meanwhile join the trial, so none misses the change.
// Close abandons a trial, whose result then means nothing.
func (c *Client) try(t *trial) []*ConfigError {
	ctx, cancel := context.WithTimeoutCause(c.ctx, callTimeout, errHangs)
	defer cancel()
	for !t.stopped() {
		c.mu.Lock()
		current, bindings, callbacks := c.snapshot.Load(), c.bindings[len(t.values):], c.callbacks[t.visited:]
		c.mu.Unlock()
		for _, b := range bindings {
			t.values = append(t.values, c.parseChange(ctx, t, b, current.values[len(t.values)]))
		}
		for _, cb := range callbacks {
			t.visited++
			if !t.stopped() && t.values[cb.binding].source != current.values[cb.binding].source {
				c.offer(ctx, t, cb)
			}
		}
		if c.ctx.Err() != nil {
			return nil
		}
		if !t.stopped() && c.commit(t) {
			for _, key := range sortedSet(t.defaulted) {
				c.logDefault(key)
			}
			return t.failures
		}
	}
	for _, cb := range t.called {
		c.impose(cb, c.snapshot.Load().values)
	}
	return t.failures
}

func (c *Client) parseChange(ctx context.Context, t *trial, b binding, old boundValue) boundValue {
	next := t.configs[b.key]
	if next.has(old.source) {
		return old
	}
	_, unreadable := c.ledger.state.errors[b.key]
	if next == nil && b.defaultValue != nil && !unreadable {
		t.defaulted = append(t.defaulted, b.key)
		return b.boundDefault()
	}
	parsed, err := b.parseConfig(ctx, next)
	if err != nil {
		t.failures = append(t.failures, c.configError(b.key, err))
		return old
	}
	return parsed
}

func (b binding) parseConfig(ctx context.Context, source *config) (boundValue, error) {
	if source == nil {
		return boundValue{}, ErrNotFound
	}
	var value any
	_, err := callGuarded(ctx, func() (err error) {
		value, err = b.parse(source.Content)
		return err
	})
	if err != nil {
		return boundValue{}, err
	}
	return boundValue{value: value, source: source.Content}, nil
}

func (c *Client) offer(ctx context.Context, t *trial, cb *callback) {
	if t.forced {
		c.impose(cb, t.values)
		return
	}
	err := errStillBusy
	if !cb.hanging.Load() {
		t.called = append(t.called, cb)
		err = c.invoke(ctx, cb, t.values)
	}
	if err != nil {
		t.failures = append(t.failures, c.configError(cb.key, err))
	}
}

// commit swaps the snapshot. It returns false if the trial has missed a registration, or its candidate was rejected.
func (c *Client) commit(t *trial) (done bool) {
	differs := !t.configs.equal(c.snapshot.Load().configs)
	flags := c.flagsAfter(t)
	swap := describeSwap(c.snapshot.Load().flags, flags)
	c.update(func() {
		if t.candidate != nil && t.candidate.reason != "" {
			t.failures = append(t.failures, &ConfigError{reason: t.candidate.reason})
			return
		}
		if done = len(t.values) == len(c.bindings) && t.visited == len(c.callbacks); !done {
			return
		}
		next := *c.snapshot.Load()
		next.configs, next.revision, next.values = t.configs, t.revision, t.values
		next.errors = c.ledger.state.errors
		next.source = c.ledger.state.source
		next.flags = flags
		if differs {
			next.generation++
			c.health.wanted = true
		}
		c.noteSwapLocked(swap)
		c.swapLocked(&next)
	})
	return done
}

// impose gives a callback a value that it cannot refuse.
func (c *Client) impose(cb *callback, values []boundValue) {
	if cb.hanging.Load() {
		return
	}
	ctx, cancel := context.WithTimeoutCause(c.ctx, callTimeout, errHangs)
	defer cancel()
	if err := c.invoke(ctx, cb, values); err != nil {
		c.logFailures("guardian: a callback failed with an accepted value", []*ConfigError{c.configError(cb.key, err)})
	}
}

func (c *Client) invoke(ctx context.Context, cb *callback, values []boundValue) error {
	given := values[cb.binding]
	cb.given = given.source
	late, err := callGuarded(ctx, func() error { return cb.call(given.value) })
	if late != nil {
		cb.hanging.Store(true)
		c.goroutines.Go(func() {
			select {
			case <-late:
				cb.hanging.Store(false)
				c.update(c.reconsiderLocked)
			case <-c.ctx.Done():
			}
		})
	}
	return err
}

// catchUpCallbacks gives the current value to callbacks that have missed it while they hung.
func (c *Client) catchUpCallbacks() {
	c.mu.Lock()
	callbacks, values := c.callbacks, c.snapshot.Load().values
	c.mu.Unlock()
	for _, cb := range callbacks {
		if cb.given != "" && cb.given != values[cb.binding].source {
			c.impose(cb, values)
		}
	}
}

// callGuarded runs code of the application on its own goroutine, and turns a panic into an error. If ctx ends while
// the code runs, late gets its result.
func callGuarded(ctx context.Context, f func() error) (late <-chan error, err error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	result := make(chan error, 1)
	go func() {
		err := errors.New("the call ended its goroutine")
		defer func() {
			if cause := recover(); cause != nil {
				err = fmt.Errorf("panic: %v, at %s", cause, tracePanic().place)
			}
			result <- err
		}()
		err = f()
	}()
	select {
	case err := <-result:
		return nil, err
	case <-ctx.Done():
		return result, context.Cause(ctx)
	}
}
