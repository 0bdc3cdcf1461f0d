// Evaluates flags, for the application and for providers. This is the only place that counts an evaluation.

package guardian

import (
	"context"
	"math"
	"reflect"

	"guardian.example/guardian/internal/flagrules"
)

// IsOn evaluates a flag of booleans whose default in the code is false. It is [FlagSource.Value] with that fallback.
func (f *FlagSource) IsOn(ctx context.Context, key string, user map[string]any) bool {
	return f.Value(ctx, key, user, false)
}

// Value evaluates a flag for a user, such as {"targetingKey": "user-7", "plan": "pro"}. It takes no lock, and without
// [MaxAge] it does no I/O. A config that is no flag is a static flag whose value is its document.
//
// The user may be nil, and is only read. An attribute counts as its form in [encoding/json]. Pass the context of the
// request or the job, so that a rollout also stops if only the users of one variant fail.
//
// The result is the fallback if the flag is disabled or has no variant for the user. So it is after a failure, such
// as a missing flag or a value of another type. A failure is a bad event of the signal "flags", and is logged once for
// each key and cause.
//
// T may be any type that [Bind] takes, and no integer is rounded. The type any stands for an object or an array. In
// it, and in map[string]any and []any, a number is a float64, or a [encoding/json.Number] if that would round it.
// Each call returns a new map, slice or struct, which the caller may modify.
func (f *FlagSource) Value[T any](ctx context.Context, key string, user map[string]any, fallback T) T {
	snapshot := f.Snapshot()
	_, _, outcome := evaluate(ctx, snapshot, key, user, &fallback)
	if outcome.Failed() {
		snapshot.warnOfFlag(key, outcome)
	}
	return fallback
}

// A preparedFlag belongs to one version of a config, and ends with it.
type preparedFlag struct {
	flagrules.Flag
	read *keyRead
}

// evaluate overwrites result only if there is a variant. The flag is nil if the snapshot lacks the key.
func evaluate[T any](ctx context.Context, s *Snapshot, key string, user map[string]any, result *T) (*preparedFlag, *flagrules.Variant, flagrules.Outcome) {
	c, found := s.client, s.configs[key]
	if found == nil {
		c.usage.noteRead(key, false, false)
		c.signals.flags.count(false)
		if _, isUnreadable := s.errors[key]; isUnreadable {
			return nil, nil, flagrules.Unreadable
		}
		return nil, nil, flagrules.NotFound
	}
	flag := found.prepared.Load()
	if flag == nil {
		flag = c.prepare(found)
	}
	mark(&flag.read.isRecent)

	variant, outcome := flag.Choose(user)
	if variant != nil {
		if convert(variant, result) {
			c.routes.noteVariant(ctx, key, variant.Name)
		} else {
			variant, outcome = nil, flagrules.WrongType
		}
	}
	c.signals.flags.count(!outcome.Failed())
	return flag, variant, outcome
}

// prepare lets the first callers of a version race, so that none waits for another.
func (c *Client) prepare(source *config) *preparedFlag {
	flag := &preparedFlag{read: c.usage.readOf(source.Key, true)}
	if source.isFlag() {
		flag.Flag = *flagrules.Compile(source.Key, string(source.Content))
	} else {
		flag.Flag = *flagrules.Constant(string(source.Content))
	}
	source.prepared.CompareAndSwap(nil, flag)
	return source.prepared.Load()
}

// convert leaves result as it is if the variant has another type.
func convert[T any](variant *flagrules.Variant, result *T) bool {
	switch result := any(result).(type) {
	case *bool:
		value, ok := variant.Bool()
		return assign(result, value, ok)
	case *string:
		value, ok := variant.Text()
		return assign(result, value, ok)
	case *int:
		value, ok := variant.Int()
		return assign(result, int(value), ok && value >= math.MinInt && value <= math.MaxInt)
	case *int64:
		value, ok := variant.Int()
		return assign(result, value, ok)
	case *float64:
		value, ok := variant.Float()
		return assign(result, value, ok)
	case *map[string]any:
		value, ok := variant.Object().(map[string]any)
		return assign(result, value, ok)
	case *[]any:
		value, ok := variant.Object().([]any)
		return assign(result, value, ok)
	case *any:
		value := variant.Object()
		return assign(result, value, value != nil)
	}
	parsed := parseVariant[T](variant)
	if parsed != nil {
		*result = *parsed
	}
	return parsed != nil
}

func assign[T any](result *T, value T, ok bool) bool {
	if ok {
		*result = value
	}
	return ok
}

// parseVariant returns nil if the variant is no valid T. It keeps a scalar, which no caller can damage.
func parseVariant[T any](variant *flagrules.Variant) (parsed *T) {
	t := reflect.TypeFor[T]()
	isScalar := t.Kind() <= reflect.Float64 || t.Kind() == reflect.String
	if isScalar {
		if known, ok := variant.Scalars.Load(t); ok {
			return known.(*T)
		}
	}

	defer func() { _ = recover() }() // A panic in Validate or UnmarshalJSON refuses the value.
	if value, err := decode[T](document(variant.Document)); err == nil {
		parsed = value
	}
	if isScalar {
		variant.Scalars.Store(t, parsed)
	}
	return parsed
}
