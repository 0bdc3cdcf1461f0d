// The values that rules compute with: JSON in which every number is a float64.

package flagrules

import (
	"maps"
	"reflect"
	"slices"
)

type kind uint8

const (
	kindNull kind = iota
	kindBool
	kindNumber
	kindText
	kindList
	kindObject
	kindInvalid // an attribute that is not JSON
)

// A value has at most four words, so the compiler keeps it in registers. The zero value is null.
type value struct {
	kind   kind
	number float64 // also of a boolean
	// data may belong to the application. For a text, it is any kind of string or a *string, so that reading one
	// allocates nothing. Otherwise it is a []value, []any, []string, map[string]any or map[string]string, whose parts
	// are converted when they are read.
	data any
}

func boolean(b bool) value {
	if b {
		return value{kind: kindBool, number: 1}
	}
	return value{kind: kindBool}
}

func number(n float64) value { return value{kind: kindNumber, number: n} }

func text(s string) value { return value{kind: kindText, data: s} }

func list(items []value) value { return value{kind: kindList, data: items} }

// text is empty for a value of another kind.
func (v value) text() string {
	if s, ok := v.data.(string); ok {
		return s
	}
	return v.indirectText()
}

func (v value) indirectText() string {
	if v.kind != kindText {
		return ""
	}
	return reflect.Indirect(reflect.ValueOf(v.data)).String()
}

// size is zero for a scalar.
func (v value) size() int {
	switch parts := v.data.(type) {
	case []value:
		return len(parts)
	case []any:
		return len(parts)
	case []string:
		return len(parts)
	case map[string]any:
		return len(parts)
	case map[string]string:
		return len(parts)
	}
	return 0
}

// item returns null if v is no list, or lacks the index.
func (e *evaluation) item(v value, index int) value {
	if index < 0 || index >= v.size() {
		return value{}
	}
	switch parts := v.data.(type) {
	case []value:
		return parts[index]
	case []any:
		return e.read(parts[index])
	case []string:
		return value{kind: kindText, data: &parts[index]}
	}
	return value{}
}

// member returns null if v is no object, or lacks the name.
func (e *evaluation) member(v value, name string) value {
	switch parts := v.data.(type) {
	case map[string]any:
		return e.read(parts[name])
	case map[string]string:
		if member, ok := parts[name]; ok {
			return text(member)
		}
	}
	return value{}
}

func (v value) names() []string {
	switch parts := v.data.(type) {
	case map[string]any:
		return slices.Collect(maps.Keys(parts))
	case map[string]string:
		return slices.Collect(maps.Keys(parts))
	}
	return nil
}
