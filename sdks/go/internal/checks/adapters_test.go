package checks

import (
	"encoding/json"
	"errors"
	"reflect"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/knadh/koanf/v2"
	"github.com/open-feature/go-sdk/openfeature"

	"guardian.example/guardian"
	"guardian.example/guardian/flags"
	"guardian.example/guardian/koanfprovider"
)

const large int64 = 1<<53 + 1

func TestKoanfLoadsAndWatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := newFake(t, map[string]any{"pool": map[string]any{"size": large, "share": 0.5}})
		k, provider := koanf.New("."), koanfprovider.New(fake.Client, "a")
		check(t, k.Load(provider, nil))
		equal(t, k.Int64("pool.size"), large)
		equal(t, k.Float64("pool.share"), 0.5)
		equal(t, errors.Is(k.Load(koanfprovider.New(fake.Client, "b"), nil), guardian.ErrNotFound), true)

		loads := make(chan error, 8)
		check(t, fake.Set("a", map[string]int{"early": 1}))
		check(t, provider.Watch(func(any, error) { loads <- k.Load(provider, nil) }))
		check(t, <-loads)
		equal(t, k.Int("early"), 1)
		check(t, fake.Set("a", nil))
		equal(t, (<-loads).Error(), "a: the document is not an object")

		check(t, fake.Set("b", 1))
		synctest.Wait()
		check(t, provider.Unwatch())
		check(t, fake.Set("a", 1))
		synctest.Wait()
		equal(t, len(loads), 0)
	})
}

func TestAKoanfWatchSurvivesItsCallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, bugs := newFake(t, 0), make(chan func(), 1)
		check(t, koanfprovider.New(fake.Client, "a").Watch(func(any, error) { (<-bugs)() }))
		reasons := []string{"a: the call ended its goroutine", "a: panic: boom", ""}
		for i, bug := range []func(){runtime.Goexit, func() { panic("boom") }, func() {}} {
			bugs <- bug
			check(t, fake.Set("a", i+1))
			synctest.Wait()
			equal(t, fake.Status().Rejected["a"], reasons[i])
			equal(t, len(bugs), 0)
		}
	})
}

func TestFlagsAnnounceChangesAndKeepIntegersExact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, ctx := newFake(t, large), t.Context()
		provider := flags.NewProvider(fake.Client)
		check(t, provider.Init(openfeature.EvaluationContext{}))
		defer provider.Shutdown()
		equal(t, provider.IntEvaluation(ctx, "a", 0, nil).Value, large)
		equal(t, provider.FloatEvaluation(ctx, "a", 0, nil).ResolutionDetail().ErrorCode, openfeature.TypeMismatchCode)

		check(t, fake.Set("b", []int64{1, large}))
		event := <-provider.EventChannel()
		equal(t, event.EventType, openfeature.ProviderConfigChange)
		equal(t, event.FlagChanges, []string{"b"})
		clear(provider.ObjectEvaluation(ctx, "b", nil, nil).Value.([]any))
		equal(t, provider.ObjectEvaluation(ctx, "b", nil, nil).Value.([]any), []any{1.0, json.Number("9007199254740993")})
	})
}

func TestAFlagThatABindingRefusesStillReachesTheProvider(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := newFake(t, 1)
		_, err := guardian.Bind[int](fake.Client, "a")
		check(t, err)
		provider := flags.NewProvider(fake.Client)
		check(t, provider.Init(openfeature.EvaluationContext{}))
		defer provider.Shutdown()

		err = fake.Set("a", guardian.Config{IsFlag: true, JSON: `{"variants": {"on": true}, "defaultVariant": "on"}`})
		equal(t, err != nil, true)
		equal(t, (<-provider.EventChannel()).FlagChanges, []string{"a"})
		equal(t, provider.BooleanEvaluation(t.Context(), "a", false, nil).Value, true)
	})
}

func TestGoroutinesShareARuleWithGoValuesAsContext(t *testing.T) {
	provider := flags.NewProvider(newFake(t, guardian.Config{IsFlag: true, JSON: `{
		"state": "ENABLED", "variants": {"on": true}, "targeting": {"if": [
			{"and": [{"in": ["staff", {"var": "groups"}]}, {"in": [{"var": "age"}, [40, 30]]}]}, {"fractional": [["on"]]}]}}`,
	}).Client)
	user := openfeature.FlattenedContext{"targetingKey": "ann", "groups": []string{"staff"}, "age": 30}
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() { equal(t, provider.BooleanEvaluation(t.Context(), "a", false, user).Value, true) })
	}
	group.Wait()
	user["age"] = func() {}
	failure := provider.BooleanEvaluation(t.Context(), "a", false, user).ResolutionDetail()
	equal(t, failure.ErrorCode, openfeature.InvalidContextCode)
}

// newFake returns a fake with the key "a".
func newFake(t *testing.T, document any) *guardian.Fake {
	fake, err := guardian.NewFake(map[string]any{"a": document})
	check(t, err)
	t.Cleanup(func() { fake.Close() })
	return fake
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
