package guardian

import (
	"fmt"
	"os"
	"testing"
	"time"
)

// openWithOldCache returns a client whose stable config "a" is 1, and whose cache from an earlier release has "cached".
func openWithOldCache(t *testing.T) *Client {
	options := serve(t, oneState)
	s := newSettings(options)
	check(t, s.complete())
	file := fmt.Appendf(nil, `{"servers":[%q],"project":"shop","environment":"default","service":"","keys":null,
		"prefixes":null,"revision":4,"configs":{"a":{"key":"a","content":"cached"}}}`, s.servers[0])
	check(t, os.WriteFile(newCache(&s).path, file, 0o600))

	c, err := Open(t.Context(), options...)
	check(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func TestABindFallsBackOnTheCacheOfAnEarlierRelease(t *testing.T) {
	c := openWithOldCache(t)
	a, err := Bind[string](c, "a")
	check(t, err)
	equal(t, a.Get(), "cached")
	equal(t, c.awaitFor(time.Minute, func() bool { return c.rejectedKeysLocked()["a"] != "" }), true)
}

func TestAStartDuringARepairReturnsToTheCachedVersion(t *testing.T) {
	c := openWithOldCache(t)
	offer := func(candidates map[uint64]*delta) {
		next := *c.newestState()
		next.candidates = candidates
		c.update(func() { c.submitLocked(&next) })
		c.awaitWork(t.Context())
	}

	offer(map[uint64]*delta{7: {changes: configSet{"a": {Key: "a", Content: `"repaired"`}}}})
	a, err := Bind[string](c, "a")
	check(t, err)
	equal(t, a.Get(), "repaired")
	offer(nil)
	equal(t, a.Get(), "cached")
}

func TestASecondBindingDoesNotTakeTheFirstBack(t *testing.T) {
	c := openWithOldCache(t)
	first := mustBind(t, c, "a")
	_, err := Bind[string](c, "a")
	equal(t, err != nil, true)
	equal(t, first.Get(), 1)
}
