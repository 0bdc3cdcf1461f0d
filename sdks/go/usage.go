// Which keys the application uses, and of which it lacks the newest version.

package guardian

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// maxMissingKeys bounds the memory for reads of configs that do not exist, whose keys may come from user input.
const maxMissingKeys = 10_000

type usage struct {
	read    sync.Map // a *keyRead for each key that was read without a binding
	missing atomic.Int64

	// The client's lock guards these.
	hasProvider bool
	atStart     map[string]document // what AtStart has read first
	startKeys   map[string]bool     // what AtStart was asked for, even in vain
}

type keyRead struct {
	isRecent atomic.Bool   // it was evaluated since the last collection
	isKept   atomic.Bool   // an adapter has read it, and may serve that value for as long as the process lives
	warnings atomic.Uint32 // a bit for each failure of an evaluation that was logged
}

func (u *usage) noteRead(key string, exists, isKept bool) {
	switch read := u.readOf(key, exists); {
	case read == nil:
	case isKept:
		mark(&read.isKept)
	default:
		mark(&read.isRecent)
	}
}

// readOf returns nil if there is no room for another missing key.
func (u *usage) readOf(key string, exists bool) *keyRead {
	if !exists {
		key = key[:min(len(key), maxKeyBytes+1)] // A longer one cannot come to exist either.
	}
	entry, found := u.read.Load(key)
	if !found {
		if !exists && (u.missing.Load() >= maxMissingKeys || u.missing.Add(1) > maxMissingKeys) {
			return nil
		}
		entry, _ = u.read.LoadOrStore(strings.Clone(key), &keyRead{})
	}
	return entry.(*keyRead)
}

func mark(flag *atomic.Bool) {
	if !flag.Load() { // A write for each read would make the cores contend.
		flag.Store(true)
	}
}

// collectReads visits the keys that are kept, and those that were evaluated since its last call.
func (u *usage) collectReads(visit func(key string)) {
	for key, entry := range u.read.Range {
		if read := entry.(*keyRead); read.isRecent.Swap(false) || read.isKept.Load() {
			visit(key.(string))
		}
	}
}

func (u *usage) wasRead(key string) bool {
	_, found := u.read.Load(key)
	return found
}

func (c *Client) isBoundLocked(key string) bool {
	return slices.ContainsFunc(c.bindings, func(b binding) bool { return b.key == key })
}

func (c *Client) isUsed(key string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.usage.wasRead(key) || c.isBoundLocked(key)
}

func (c *Client) unusedKeysLocked() []string {
	keys := slices.Sorted(maps.Keys(c.ledger.overlay()))
	return slices.DeleteFunc(keys, func(key string) bool { return c.usage.wasRead(key) || c.isBoundLocked(key) })
}

func (c *Client) keysOnlyForStartLocked() []string {
	keys := maps.Clone(c.usage.startKeys)
	for _, b := range c.bindings {
		if b.isLive {
			delete(keys, b.key)
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(keys)), c.usage.wasRead)
}

func (c *Client) keysNeedingRestartLocked() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.usage.atStart)), func(key string) bool {
		return c.ledger.state.stable[key].has(c.usage.atStart[key])
	})
}

// deliveredFlagsLocked returns the changes that reach the application in spite of a refusal.
func (c *Client) deliveredFlagsLocked() configSet {
	if !c.usage.hasProvider || len(c.ledger.refusals) == 0 {
		return nil
	}
	changes := c.ledger.changedFlags()
	for _, b := range c.bindings {
		delete(changes, b.key)
	}
	return changes
}

// heldBackKeysLocked returns the keys whose change waits for the repair of another key.
func (c *Client) heldBackKeysLocked() []string {
	l := &c.ledger
	overlay := l.overlay()
	refusals := uncovered(l.refusals, overlay)
	if len(refusals) == 0 {
		return nil
	}

	running := l.accepted.stable.with(c.deliveredFlagsLocked()).with(overlay)
	keys := running.differingKeys(l.state.stable.with(overlay))
	slices.Sort(keys)
	return slices.DeleteFunc(keys, func(key string) bool {
		return slices.ContainsFunc(refusals, func(refusal *ConfigError) bool { return refusal.Key == key })
	})
}
