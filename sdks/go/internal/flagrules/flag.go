// Package flagrules compiles the definition of a flag, and chooses its variant for a context. The results are those of
// the server's crate flag-rules. It knows nothing of clients, and counts nothing.
//
// A rule is a tree of nodes and not of closures, so that the compiler sees that a context does not escape. A map that
// is written in the call then stays on the caller's stack.
package flagrules

import (
	"encoding/json"
	"maps"
	"slices"
	"time"
)

const maxSearchedVariants = 4

// An Outcome says why an evaluation has its variant, or why it has failed.
type Outcome uint8

// The outcomes from NotFound on are failures. The caller decides on NotFound, Unreadable and WrongType.
const (
	Static Outcome = iota
	Default
	Match
	Disabled

	NotFound
	Unreadable
	WrongType
	Malformed
	WrongOperand
	NoVariant
	WrongTargetingKey
	WrongAttribute
)

// Failed reports whether the evaluation is a bad event.
func (o Outcome) Failed() bool { return o >= NotFound }

// A Flag is one version of a flag. It never changes.
type Flag struct {
	Metadata map[string]any

	key        value
	rule       *node   // nil if all users have the same outcome
	outcome    Outcome // without a rule
	standard   *Variant
	variants   map[string]*Variant
	few        []*Variant // all variants, if a search is faster than a hash
	readsClock bool
}

// Compile prepares a definition. The server has checked it, unless it comes from a fake or a file. So a fault is no
// error here, but fails the evaluations that reach it.
func Compile(key, definition string) *Flag {
	var source struct {
		State          string
		Variants       map[string]json.RawMessage
		DefaultVariant *string
		Targeting      any
		Metadata       map[string]any
	}
	if json.Unmarshal([]byte(definition), &source) != nil {
		return &Flag{outcome: Malformed}
	}
	f := &Flag{Metadata: source.Metadata, key: text(key), outcome: Default, variants: map[string]*Variant{}}
	if source.State == "DISABLED" {
		f.outcome = Disabled
		return f
	}

	for name, document := range source.Variants {
		f.variants[name] = newVariant(name, string(document))
	}
	if len(f.variants) <= maxSearchedVariants {
		f.few = slices.Collect(maps.Values(f.variants))
	}
	if source.DefaultVariant != nil {
		f.standard, f.outcome = f.variants[*source.DefaultVariant], Static
		if f.standard == nil {
			return &Flag{outcome: Malformed}
		}
	}
	if members, isObject := source.Targeting.(map[string]any); source.Targeting != nil && (!isObject || len(members) > 0) {
		c := compiler{flagKey: key}
		rule := c.compile(source.Targeting)
		f.rule, f.readsClock = &rule, c.readsClock
	}
	return f
}

// Constant returns the flag for a config that is no flag. Its only variant is the document.
func Constant(document string) *Flag {
	return &Flag{outcome: Static, standard: newVariant("static", document)}
}

// Choose returns a nil variant if the default in the application's code applies. It only reads user, which may be nil.
func (f *Flag) Choose(user map[string]any) (*Variant, Outcome) {
	if f.rule == nil {
		return f.standard, f.outcome
	}
	return f.applyRule(user)
}

func (f *Flag) applyRule(user map[string]any) (*Variant, Outcome) {
	e := evaluation{flagKey: f.key}
	e.noteTargetingKey(user[targetingKey])
	if f.readsClock {
		e.unixSeconds = time.Now().Unix()
	}

	result := f.rule.evaluate(user, &e)
	switch {
	case e.failure.Failed():
		return nil, e.failure
	case result.kind == kindNull:
		return f.standard, Default
	}
	if name, ok := result.variantName(); ok {
		if variant := f.variant(name); variant != nil {
			return variant, Match
		}
	}
	return nil, NoVariant
}

func (f *Flag) variant(name string) *Variant {
	for _, variant := range f.few {
		if variant.Name == name {
			return variant
		}
	}
	return f.variants[name]
}
