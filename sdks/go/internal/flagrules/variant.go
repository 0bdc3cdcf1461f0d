// The value of a variant in the types that applications ask for. No integer is rounded.

package flagrules

import (
	"encoding/json"
	"strconv"
	"strings"
	"sync"
)

// A Variant is one value of a flag.
type Variant struct {
	Name     string
	Document string
	// Scalars keeps the document as other types of booleans, numbers and strings, by their [reflect.Type].
	Scalars sync.Map

	data           any // as in Object
	integer        int64
	float          float64
	isInt, isFloat bool
}

func newVariant(name, document string) *Variant {
	v := &Variant{Name: name, Document: document}
	decoder := json.NewDecoder(strings.NewReader(document))
	decoder.UseNumber()
	if decoder.Decode(&v.data) != nil {
		return v // it fits no type
	}
	if number, ok := v.data.(json.Number); ok {
		v.integer, v.isInt = exactInt(number)
		v.float, v.isFloat = exactFloat(number)
	}
	v.data = clone(v.data)
	return v
}

// Bool returns the value if it is a boolean.
func (v *Variant) Bool() (value, ok bool) {
	value, ok = v.data.(bool)
	return value, ok
}

// Text returns the value if it is a string.
func (v *Variant) Text() (string, bool) {
	text, ok := v.data.(string)
	return text, ok
}

// Int returns the value if it is a whole number that fits.
func (v *Variant) Int() (int64, bool) { return v.integer, v.isInt }

// Float returns the value if it is a number, unless it is an integer that a float64 would round.
func (v *Variant) Float() (float64, bool) { return v.float, v.isFloat }

// Object returns a new map[string]any or []any, or nil for any other value. A number in it is a float64, or a
// [json.Number] if it is an integer that a float64 would round.
func (v *Variant) Object() any {
	switch v.data.(type) {
	case map[string]any, []any:
		return clone(v.data)
	}
	return nil
}

func exactInt(number json.Number) (int64, bool) {
	if integer, err := number.Int64(); err == nil {
		return integer, true
	}
	float, err := number.Float64()
	return int64(float), err == nil && max(float, -float) < 1<<53 && float == float64(int64(float))
}

func exactFloat(number json.Number) (float64, bool) {
	float, err := number.Float64()
	isInteger := !strings.ContainsAny(string(number), ".eE")
	return float, err == nil && (!isInteger || strconv.FormatFloat(float, 'f', 0, 64) == string(number))
}

// clone also converts the numbers that a float64 holds.
func clone(data any) any {
	switch data := data.(type) {
	case map[string]any:
		members := make(map[string]any, len(data))
		for name, member := range data {
			members[name] = clone(member)
		}
		return members
	case []any:
		items := make([]any, len(data))
		for i, item := range data {
			items[i] = clone(item)
		}
		return items
	case json.Number:
		if float, ok := exactFloat(data); ok {
			return float
		}
	}
	return data
}
