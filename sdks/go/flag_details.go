// Says why an evaluation has its result: to a provider, or in the log.

package guardian

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"guardian.example/guardian/internal/flagrules"
)

// FlagDetails is the result of an evaluation, for adapters to other libraries.
type FlagDetails[T any] struct {
	Value    T
	Variant  string         // empty if Value is the fallback
	Reason   string         // as in OpenFeature: STATIC, DEFAULT, TARGETING_MATCH, DISABLED or ERROR
	Metadata map[string]any // a copy
	// Err is [ErrNotFound], [ErrFlagType], [ErrFlagContext] or another failure. It quotes neither the flag, which may
	// have secret values, nor the user.
	Err error

	_ struct{} // more fields may follow
}

var flagReasons = [...]string{
	flagrules.Static:   "STATIC",
	flagrules.Default:  "DEFAULT",
	flagrules.Match:    "TARGETING_MATCH",
	flagrules.Disabled: "DISABLED",
}

var flagErrors = map[flagrules.Outcome]error{
	flagrules.WrongType:         ErrFlagType,
	flagrules.Malformed:         errors.New("the flag does not parse, or has an unknown operator"),
	flagrules.WrongOperand:      errors.New("an operator in the rule cannot convert an operand"),
	flagrules.NoVariant:         errors.New("the rule returned something that is no variant"),
	flagrules.WrongTargetingKey: fmt.Errorf("%w: targetingKey must be a string", ErrFlagContext),
	flagrules.WrongAttribute:    fmt.Errorf("%w: the rule reads an attribute that is not JSON", ErrFlagContext),
}

// Details evaluates and counts like [FlagSource.Value], but returns a failure instead of logging it.
func (f *FlagSource) Details[T any](ctx context.Context, key string, user map[string]any, fallback T) FlagDetails[T] {
	snapshot, details := f.Snapshot(), FlagDetails[T]{Value: fallback}
	flag, variant, outcome := evaluate(ctx, snapshot, key, user, &details.Value)
	if flag != nil {
		details.Metadata = maps.Clone(flag.Metadata)
	}
	if variant != nil {
		details.Variant = variant.Name
	}
	if outcome.Failed() {
		details.Reason, details.Err = "ERROR", fmt.Errorf("%s: %w", key, snapshot.flagError(key, outcome))
	} else {
		details.Reason = flagReasons[outcome]
	}
	return details
}

func (s *Snapshot) flagError(key string, failure flagrules.Outcome) error {
	if failure == flagrules.NotFound || failure == flagrules.Unreadable {
		return s.explainAbsence(key)
	}
	return flagErrors[failure]
}

// warnOfFlag shares the bound of the usage, so unknown keys from user input cannot silence a flag that exists.
func (s *Snapshot) warnOfFlag(key string, failure flagrules.Outcome) {
	c, cause := s.client, uint32(1)<<failure
	read := c.usage.readOf(key, s.configs[key] != nil)
	if read == nil || read.warnings.Load()&cause != 0 || read.warnings.Or(cause)&cause != 0 {
		return
	}
	c.settings.log().Warn("guardian: a flag has failed; using the default in the code",
		"key", oneLine(c.mask.apply(key)), "reason", oneLine(c.mask.apply(s.flagError(key, failure).Error())))
}
