package guardian

import "testing"

func TestACandidateMayReturnAndMayTakeBackItsOwnChange(t *testing.T) {
	c := openLive(t)
	a := mustBind(t, c, "a")
	// offer takes an empty candidate for none.
	offer := func(stable, candidate document, want count) {
		t.Helper()
		next := *c.newestState()
		next.stable, next.candidates = configSet{"a": {Key: "a", Content: stable}}, map[uint64]*delta{}
		if candidate != "" {
			next.candidates[7] = &delta{changes: configSet{"a": {Key: "a", Content: candidate}}}
		}
		c.update(func() { c.submitLocked(&next) })
		c.awaitWork(t.Context())

		var r *report
		c.locked(func() { r = c.reportLocked() })
		equal(t, a.Get(), want)
		equal(t, len(r.Pending)+len(r.Rejected)+len(r.HeldBack), 0)
		equal(t, len(r.Changes), len(next.candidates))
		for _, change := range r.Changes {
			equal(t, change.State, "applied")
		}
	}

	offer("1", "2", 2)
	offer("1", "", 1)
	offer("1", "2", 2)
	offer("2", "", 2)
	offer("2", "1", 1)
	offer("2", "", 2)
	offer("2", "1", 1)
	offer("1", "", 1)

	// The state in which the change has become stable may be skipped.
	offer("1", "2", 2)
	offer("2", "1", 1)
	offer("2", "", 2)
}
