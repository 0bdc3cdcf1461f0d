// A bind that fails on a stable config uses the cached version, or else tells the cluster why it fails.

package guardian

import (
	"context"
	"regexp"
	"time"
)

const (
	maxFailedBinds = 100
	maxKeyBytes    = 255
	keySegment     = `[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?`
)

var configKey = regexp.MustCompile(`^` + keySegment + `(/` + keySegment + `)*$`)

// isKey says whether a report may name a key. A node refuses a whole report for an invalid one.
func isKey(text string) bool { return len(text) <= maxKeyBytes && configKey.MatchString(text) }

// A fallback is a cached version that takes the place of an invalid stable config.
type fallback struct {
	refused *config
	cached  *config
	parsed  boundValue
}

// mayFallBack is false where an old version does harm: it would undo a deletion or a kill, or bring an old password.
func mayFallBack(c *config) bool { return c != nil && !c.isFlag() && !hasSecrets(c) }

// findFallback returns nil unless the cache has a version that fits the binding.
func (c *Client) findFallback(b binding, refused *config) *fallback {
	c.mu.Lock()
	// All bindings of a key have the same version, and a new binding must not take the others back.
	inUse := refused.equal(c.boundConfigsLocked()[b.key])
	newest := c.work.state.stable[b.key]
	c.mu.Unlock()
	if c.cache == nil || inUse || !mayFallBack(refused) || !mayFallBack(newest) {
		return nil
	}

	cached := c.cache.lastBound()[b.key]
	parsed, err := b.parseConfig(context.Background(), cached)
	if err != nil {
		return nil
	}
	return &fallback{refused: refused, cached: cached, parsed: parsed}
}

// fallbackBelowCandidate finds the version to return to, for a key that is bound while a candidate repairs it.
func (c *Client) fallbackBelowCandidate(b binding, running *config) *fallback {
	stable := c.acceptedConfig(b.key)
	if stable.equal(running) {
		return nil
	}
	if _, err := b.parseConfig(context.Background(), stable); err == nil {
		return nil
	}
	return c.findFallback(b, stable)
}

// adoptFallbacks makes it look as if the application had accepted the cached versions before the invalid ones arrived.
// It reports whether the stable configs must be tried again.
func (l *ledger) adoptFallbacks() (adopted bool) {
	for _, f := range l.fallbacks {
		key := f.refused.Key
		if f.refused.equal(l.accepted.stable[key]) || f.refused.equal(l.state.stable[key]) {
			l.accepted.stable = l.accepted.stable.with(configSet{key: f.cached})
			adopted = true
		}
	}
	l.fallbacks = nil
	return adopted
}

// A failedBind is reported only briefly, because the application may go on without the key.
type failedBind struct {
	reason string
	until  time.Time
}

// reportFailedBind waits for the report, because the process may end next. A repeated failure is not reported again.
func (c *Client) reportFailedBind(failure *ConfigError) {
	if c.instance == nil || !isKey(failure.Key) {
		return
	}

	var report uint64
	c.update(func() {
		if c.hasStableLocked(failure.Key) {
			c.usedKeys.add(failure.Key)
		}
		q := &c.reports
		if q.enabled && q.failedBinds[failure.Key].reason != failure.reason && len(q.failedBinds) < maxFailedBinds {
			q.failedBinds[failure.Key] = failedBind{reason: failure.reason, until: time.Now().Add(patient(reportInterval))}
			q.wanted++
			report = q.wanted
		}
	})
	c.awaitFor(reportWait, func() bool { return c.reports.answered >= report })
}

func (q *reportQueue) expireFailedBinds() {
	for key, failure := range q.failedBinds {
		q.failedBinds[key] = failedBind{reason: failure.reason}
	}
}
