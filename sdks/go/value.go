// Binds keys to the types of the application.

package guardian

import (
	"slices"
	"sync/atomic"
)

// A Value is the current document of one key, as a T. Readers share it: do not modify its maps, slices or pointers.
type Value[T any] struct {
	client *Client
	index  int
	key    string

	// shortcut is the value of the current snapshot. It is nil during a swap, and always with a maximum age.
	shortcut atomic.Pointer[T]
	lookUp   func() *T
}

// Bind parses a config as a T with [encoding/json], now and at each change. If T or *T has a method Validate() error,
// that must succeed too. From now on, the client refuses a change that fails in this way, or that deletes the config.
//
// Unknown JSON fields are ignored, and missing ones are zero. An integer that a float would round is an error, and a
// number in an interface is a [encoding/json.Number]. The document null fits only an interface or
// [encoding/json.RawMessage].
//
// Two struct tags, which may be combined with a comma, ask for more at any depth:
//   - `guardian:"required"` refuses a JSON field that is missing or null. A struct with such a JSON field is required
//     too, unless it is behind a pointer. The tag has no effect within a type that has its own UnmarshalJSON.
//   - `guardian:"validate"` calls Validate on the JSON field and on all values within it, the inner ones first.
//
// If a candidate does not fit, Bind rejects it and uses the stable config. If that does not fit, Bind reports it
// as rejected, and uses the last version that was bound, from the cache. Without one, and for a flag, a deleted config
// or one with secret values, the error is a [*ConfigError]. The same holds if another binding already runs the stable
// config, because all bindings of a key have one version.
//
// A binding lasts as long as the client, so bind once and not for each request.
func Bind[T any](c *Client, key string) (*Value[T], error) {
	return bindValue[T](c, key, nil)
}

func bindValue[T any](c *Client, key string, defaultValue any) (*Value[T], error) {
	v := &Value[T]{client: c, key: key}
	v.lookUp = func() *T { return c.Snapshot().values[v.index].value.(*T) }
	index, err := c.bind(binding{
		key:          key,
		defaultValue: defaultValue,
		isLive:       true,
		parse:        func(d document) (any, error) { return decode[T](d) },
		setShortcut: func(value any) {
			typed, _ := value.(*T)
			v.shortcut.Store(typed)
		},
	})
	if err != nil {
		return nil, err
	}
	v.index = index
	return v, nil
}

// Get returns the current value. It takes no lock and allocates nothing, and without [MaxAge] it does no I/O.
func (v *Value[T]) Get() T {
	return *orElse(v.shortcut.Load(), v.lookUp)
}

// orElse keeps Get small enough to be inlined: the compiler charges less for the call of a parameter.
func orElse[T any](value *T, lookUp func() *T) *T {
	if value == nil {
		return lookUp()
	}
	return value
}

// At returns the value in a snapshot, so that several keys can be read at one revision. It panics if the snapshot is
// from another client, or from before the call of [Bind].
func (v *Value[T]) At(s *Snapshot) T {
	if s.client != v.client || v.index >= len(s.values) {
		panic("guardian: the snapshot is from another client, or older than the binding of " + v.key)
	}
	return *s.values[v.index].value.(*T)
}

// OnChange registers a callback that gets each later value before [Value.Get] returns it. An error or a panic refuses
// the change, and all callbacks that ran, this one too, are called again with the old values.
//
// Callbacks run one after the other in the order of their registration, and may take ten seconds together. They may
// read values, and call [Client.Reject] and [Client.Close]. Registering does not call the callback.
func (v *Value[T]) OnChange(apply func(next T) error) {
	cb := &callback{key: v.key, binding: v.index, call: func(value any) error { return apply(*value.(*T)) }}
	v.client.update(func() { v.client.callbacks = append(v.client.callbacks, cb) })
}

func (c *Client) bind(b binding) (int, error) {
	for snapshot := c.Snapshot(); ; snapshot = c.snapshot.Load() {
		source := snapshot.configs[b.key]
		parsed, err := b.parseOrDefault(source, snapshot)
		if err == nil {
			if index, ok := c.register(b, source, parsed, c.fallbackBelowCandidate(b, source)); ok {
				if source == nil {
					c.logDefault(b.key)
				}
				return index, nil
			}
			continue
		}
		if source == nil {
			err = snapshot.explainAbsence(b.key)
		}
		failure := c.configError(b.key, err)
		if c.leaveCandidate(source, failure) {
			continue
		}

		found := c.findFallback(b, source)
		if found == nil {
			c.reportFailedBind(failure)
			return 0, failure
		}
		if index, ok := c.register(b, source, found.parsed, found); ok {
			c.logFailures("guardian: a stable config is invalid; using its cached version", []*ConfigError{failure})
			return index, nil
		}
	}
}

// register adds a binding, unless its config has changed since it was parsed. The fallback may be nil.
func (c *Client) register(b binding, source *config, parsed boundValue, found *fallback) (index int, ok bool) {
	c.update(func() {
		next := *c.snapshot.Load()
		if !source.equal(next.configs[b.key]) {
			return
		}
		c.bindings = append(c.bindings, b)
		next.values = append(slices.Clip(next.values), parsed)
		c.swapLocked(&next)
		index = len(c.bindings) - 1
		ok = true

		if found != nil {
			c.ledger.fallbacks = append(c.ledger.fallbacks, found)
			c.reconsiderLocked()
		}
		_, hasFailed := c.reports.failedBinds[b.key]
		_, hasCandidate := c.ledger.overlay()[b.key]
		if hasFailed || hasCandidate || (b.isLive && c.usage.startKeys[b.key]) {
			delete(c.reports.failedBinds, b.key)
			c.reports.wanted++
		}
		c.reviewUsageLocked()
	})
	return index, ok
}

// leaveCandidate rejects the candidate from which source comes, if any. It reports whether the config is now another.
func (c *Client) leaveCandidate(source *config, failure *ConfigError) bool {
	var culprit *candidate
	var stable bool
	c.update(func() {
		stable = source.equal(c.ledger.accepted.stable[failure.Key])
		culprit = c.ledger.newest(func(entry *candidate) bool {
			change, has := entry.changes[failure.Key]
			return has && source.equal(change)
		})
		if culprit != nil {
			c.rejectLocked(culprit, failure.reason)
		}
	})
	if culprit != nil {
		c.logFailures("guardian: rejected a candidate", []*ConfigError{failure})
	}
	if !stable {
		_ = c.awaitAttempt(c.ctx) // The status has a failure of the worker.
	}
	return !source.equal(c.snapshot.Load().configs[failure.Key])
}
