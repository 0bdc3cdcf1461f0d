package guardian

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func flagOf(on, rule string) Config {
	return Config{IsFlag: true, JSON: `{"variants": {"on": ` + on + `}, "defaultVariant": "on", "targeting": ` + rule + `}`}
}

func flagsWith(t *testing.T, documents map[string]any, options ...Option) (*Fake, *FlagSource) {
	f, err := NewFake(documents, append([]Option{quiet}, options...)...)
	check(t, err)
	t.Cleanup(func() { f.Close() })
	return f, f.Flags()
}

func TestTheNextCallSeesAChangeOfAFake(t *testing.T) {
	f, flags := flagsWith(t, nil)
	equal(t, flags.IsOn(t.Context(), "cart", nil), false)
	for _, isOn := range []bool{true, false, true} {
		check(t, f.Set("cart", flagOf(strconv.FormatBool(isOn), `{}`)))
		equal(t, flags.IsOn(t.Context(), "cart", nil), isOn)
	}
	check(t, f.Set("cart", Config{IsFlag: true, JSON: `{"state": "DISABLED", "variants": {"on": 1}, "defaultVariant": "on"}`}))
	equal(t, flags.Value(t.Context(), "cart", nil, 7), 7)
	equal(t, signalsOf(f)[flagsSignal], signalCounts{Total: 5, Bad: 1})
}

func TestAFlagIsPreparedOncePerVersion(t *testing.T) {
	f, flags := flagsWith(t, map[string]any{"cart": flagOf("true", `{}`)})
	prepared := func() *preparedFlag {
		flags.IsOn(t.Context(), "cart", nil)
		return flags.Snapshot().configs["cart"].prepared.Load()
	}
	first := prepared()
	check(t, f.Set("other", 1))
	equal(t, first != nil && prepared() == first, true)
}

type explosive struct{}

func (explosive) Validate() error { panic("boom") }

func TestTheFallbackChoosesTheType(t *testing.T) {
	type color string
	type limits struct{ Sizes []int }
	ctx := t.Context()
	f, flags := flagsWith(t, map[string]any{
		"color": "red", "large": 1<<53 + 1, "negative": -1, "time": "5s", "limits": limits{[]int{1}},
	})
	for range 2 {
		equal(t, flags.Value(ctx, "color", nil, color("blue")), "red")
		equal(t, flags.Value(ctx, "large", nil, int64(0)), 1<<53+1)
		equal(t, flags.Value(ctx, "time", nil, Duration{}).Duration, 5*time.Second)
		equal(t, flags.Value(ctx, "limits", nil, limits{}), limits{[]int{1}})

		equal(t, flags.Value(ctx, "large", nil, 0.5), 0.5)
		equal(t, flags.Value(ctx, "large", nil, int32(7)), 7)
		equal(t, flags.Value(ctx, "negative", nil, count(7)), 7)
		equal(t, flags.Value(ctx, "limits", nil, explosive{}), explosive{})
		equal(t, flags.Value[any](ctx, "color", nil, nil), nil)
	}
	equal(t, signalsOf(f)[flagsSignal], signalCounts{Total: 18, Bad: 10})
}

func TestACallerCannotDamageAVariant(t *testing.T) {
	_, flags := flagsWith(t, map[string]any{"a": Config{IsFlag: true, JSON: `{
		"variants": {"on": {"sizes": [1, 9007199254740993]}}, "defaultVariant": "on", "metadata": {"team": "cart"}}`}})
	for range 2 {
		plain := flags.Details(t.Context(), "a", nil, map[string]any{})
		equal(t, plain.Value, map[string]any{"sizes": []any{1.0, json.Number("9007199254740993")}})
		equal(t, plain.Metadata, map[string]any{"team": "cart"})
		typed := flags.Value(t.Context(), "a", nil, map[string][]int64{})
		equal(t, typed, map[string][]int64{"sizes": {1, 1<<53 + 1}})
		clear(plain.Value["sizes"].([]any))
		clear(plain.Metadata)
		clear(typed["sizes"])
	}
}

func TestManyGoroutinesAreCountedExactly(t *testing.T) {
	const callers, calls = 16, 2000
	f, flags := flagsWith(t, map[string]any{"cart": flagOf("true", `{"fractional": [["on"]]}`)})
	user := map[string]any{"targetingKey": "ann"}
	var group sync.WaitGroup
	for range callers {
		group.Go(func() {
			for range calls {
				equal(t, flags.IsOn(t.Context(), "cart", user), true)
				flags.IsOn(t.Context(), "typo", user)
			}
		})
	}
	for i := range 3 {
		runtime.GC() // empties the pool of stripes
		check(t, f.Set("cart", flagOf("true", `{"fractional": [["on", `+strconv.Itoa(i+1)+`]]}`)))
	}
	group.Wait()
	equal(t, signalsOf(f)[flagsSignal], signalCounts{Total: 2 * callers * calls, Bad: callers * calls})
}

func TestAPreparedFlagIsNamedOnEachDayOfItsUse(t *testing.T) {
	f, flags := flagsWith(t, map[string]any{"cart": flagOf("true", `{}`), "idle": flagOf("true", `{}`)})
	for day, want := range [][]string{{"cart"}, {"cart"}, {}, {"cart"}} {
		for _, key := range want {
			flags.IsOn(t.Context(), key, nil)
		}
		equal(t, nameKeys(f.Client, time.Unix(0, 0).AddDate(0, 0, day)), want)
	}
}

func TestAVariantIsNotedOnlyWhileItsFlagIsWatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, flags := flagsWith(t, map[string]any{"unchanged": flagOf("true", `{}`)})
		check(t, f.Set("old", flagOf("true", `{}`)))
		time.Sleep(watchTime - time.Second)
		check(t, f.Set("new", flagOf("true", `{}`)))
		check(t, f.Set("text", flagOf(`"a"`, `{}`)))
		time.Sleep(time.Second)

		ctx, set := f.routes.collectVariants(t.Context())
		var group sync.WaitGroup
		for _, key := range []string{"unchanged", "old", "text", "new", "new", "new"} {
			group.Go(func() { flags.IsOn(ctx, key, nil) })
		}
		group.Wait()
		equal(t, slices.Collect(set.all), []flagVariant{{"new", "on"}})
	})
}

func TestAFailureIsLoggedOnceForEachKeyAndCause(t *testing.T) {
	var log strings.Builder
	rule := `{"if": [{"var": "targetingKey"}, "on", {"+": [{"var": "age"}]}, "s3cr3t", "on"]}`
	f, flags := flagsWith(t, map[string]any{"cart": flagOf("1", rule)}, Logger(slog.New(textHandler(&log))))
	for version := range 2 {
		check(t, f.Set("cart", flagOf(strconv.Itoa(version), rule)))
		for _, user := range []map[string]any{nil, {"age": 0}, {"age": 1}, {"targetingKey": 7}} {
			flags.IsOn(t.Context(), "cart", user)
			flags.IsOn(t.Context(), "two\nlines", user)
		}
	}
	equal(t, strings.Count(log.String(), "key=cart"), 4)
	equal(t, strings.Count(log.String(), "\n"), 5)
	equal(t, strings.Contains(log.String(), "s3cr3t"), false)
	equal(t, errors.Is(flags.Details(t.Context(), "other", nil, false).Err, ErrNotFound), true)
	equal(t, strings.Count(log.String(), "\n"), 5)
}

func TestUnknownKeysAreBoundedAndSilenceNoFlag(t *testing.T) {
	var log strings.Builder
	f, flags := flagsWith(t, map[string]any{"cart": 1}, Logger(slog.New(textHandler(&log))))
	long := strings.Repeat("k", 2*maxKeyBytes)
	flags.IsOn(t.Context(), long, nil)
	equal(t, f.usage.wasRead(long), false)
	for i := range maxMissingKeys + 10 {
		flags.IsOn(t.Context(), strconv.Itoa(i), nil)
	}
	flags.IsOn(t.Context(), "cart", nil)
	equal(t, strings.Count(log.String(), "\n"), maxMissingKeys+1)
}

func TestOrdinaryEvaluationsDoNotAllocate(t *testing.T) {
	type plan string
	f, flags := flagsWith(t, map[string]any{"color": "red"})
	check(t, f.Set("cart", flagOf("true", `{"if": [{"and": [
		{"in": [{"cat": [{"var": "plan"}]}, ["pro", "team"]]}, {"in": ["staff", {"var": "groups"}]},
		{"<": [18, {"+": [{"var": "age"}, 1]}, 2000]}, {"sem_ver": [{"var": "app.version"}, ">", "1.2.3-rc.1"]}]},
		{"fractional": [["on", {"var": "$flagd.timestamp"}], ["on", 1]]}, "none"]}`)))
	groups, app := any([]string{"beta", "staff"}), any(map[string]any{"version": "1.2.3-rc.2"})
	check(t, f.NamedJob(t.Context(), "mail", func(ctx context.Context) error {
		var isOn bool
		equal(t, testing.AllocsPerRun(1000, func() {
			user := map[string]any{"targetingKey": "ann", "plan": plan("pro"), "groups": groups, "age": 1000, "app": app}
			isOn = flags.IsOn(ctx, "cart", user) && flags.Value(ctx, "color", user, plan("")) == "red"
			flags.IsOn(ctx, "typo", user)
		}), 0)
		equal(t, isOn, true)
		return nil
	}))
}
