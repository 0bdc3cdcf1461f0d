package guardian

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var (
	errNegative = errors.New("negative")
	quiet       = Logger(slog.New(slog.DiscardHandler))
)

type count int

func (c *count) Validate() error {
	if *c < 0 {
		return errNegative
	}
	return nil
}

func parses[T any](d document) bool {
	_, err := decode[T](d)
	return err == nil
}

func TestNothingIsLostInParsing(t *testing.T) {
	type mixed struct {
		ID     int64
		Shares map[string][]*float64
	}
	equal(t, parses[mixed](`null`), false)
	equal(t, parses[*count](`null`), false)
	equal(t, parses[any](`null`), true)
	equal(t, parses[*count](`-1`), false)
	equal(t, parses[mixed](`{"ID":9007199254740993,"Shares":{"a":[null,0.1,9007199254740994]}}`), true)
	equal(t, parses[mixed](`{"Shares":{"a":[1,-9007199254740993]}}`), false)
	equal(t, parses[float32](`16777217`), false)
	equal(t, parses[float64](`16777217`), true)
	exact, err := decode[any](`9007199254740993`)
	check(t, err)
	equal(t, *exact, any(json.Number("9007199254740993")))
}

func TestErrorsCanBeInspected(t *testing.T) {
	f := newFake(t)
	a := mustBind(t, f.Client, "a")
	_, err := Bind[count](f.Client, "c")
	equal(t, errors.Is(err, ErrNotFound), true)
	var refusal *ConfigError
	for range 2 {
		err = f.Set("a", -1)
		equal(t, errors.Is(err, errNegative) && errors.As(err, &refusal) && refusal.Key == "a", true)
	}
	equal(t, f.Status().Rejected, map[string]string{"a": "a: negative"})
	check(t, f.Set("b", 2))
	equal(t, a.Get(), 1)
}

func TestACallbackMayUseTheClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := newFake(t), time.Now()
		a := mustBind(t, f.Client, "a")
		var seen []count
		a.OnChange(func(next count) error {
			if next == 3 {
				return f.Close()
			}
			b := mustBind(t, f.Client, "b")
			seen = append(seen, a.Get(), b.Get())
			b.OnChange(func(next count) error { seen = append(seen, next); return nil })
			f.Reject("no")
			return nil
		})
		check(t, f.change(map[string]any{"a": 2, "b": 20}))
		equal(t, seen, []count{1, 1, 20})
		equal(t, f.Status().Rejected["a"], "no")
		equal(t, f.Set("a", 3), ErrClosed)
		f.Close()
		equal(t, a.Get(), 2)
		equal(t, time.Since(began), 0) // in virtual time, so nothing has waited for a deadline
	})
}

func TestACallbackMayRejectItsOwnCandidate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t)
		a := mustBind(t, f.Client, "a")
		var seen []count
		a.OnChange(func(next count) error {
			if seen = append(seen, next, a.Get()); next == 2 {
				f.Reject("no")
			}
			return nil
		})
		next := *f.newestState()
		next.candidates = map[uint64]*delta{7: {changes: configSet{"a": {Key: "a", Content: "2"}}}}
		f.update(func() { f.submitLocked(&next) })
		f.awaitWork(t.Context())
		synctest.Wait()
		equal(t, seen, []count{2, 1, 1, 1})
		equal(t, f.Status().RejectedCandidates, map[uint64]string{7: "no"})
	})
}

func TestHangingHealthChecksDoNotPileUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		release := make(chan error)
		f := newFake(t, Health(func(context.Context) error { calls.Add(1); return <-release }))
		time.Sleep(2 * startGrace)
		equal(t, calls.Load(), 1)
		f.update(func() { equal(t, f.health.state(), "failing") })
		close(release)
		time.Sleep(2 * checkInterval)
		f.update(func() { equal(t, f.health.state(), "ok") })
	})
}

func TestConcurrentBindingsSeeWholeChanges(t *testing.T) {
	f := newFake(t)
	a := mustBind(t, f.Client, "a")
	var group sync.WaitGroup
	defer group.Wait()
	for next := range 100 {
		group.Go(func() {
			b := mustBind(t, f.Client, "b")
			for range 100 {
				snapshot := f.Snapshot()
				equal(t, a.At(snapshot), b.At(snapshot))
				equal(t, a.Get() <= b.Get() && b.Get() <= a.Get(), true)
			}
		})
		check(t, f.change(map[string]any{"a": next + 2, "b": next + 2}))
	}
}

func TestReadsAndSignalsDoNotAllocate(t *testing.T) {
	f := newFake(t)
	a := mustBind(t, f.Client, "a")
	equal(t, testing.AllocsPerRun(1000, func() { f.Observe("reads", a.Get() == 1) }), 0)
}

func newFake(t *testing.T, options ...Option) *Fake {
	f, err := NewFake(map[string]any{"a": 1, "b": 1}, append(options, quiet)...)
	check(t, err)
	t.Cleanup(func() { f.Close() })
	return f
}

func mustBind(t *testing.T, c *Client, key string) *Value[count] {
	value, err := Bind[count](c, key)
	check(t, err)
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
