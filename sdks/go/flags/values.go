// Converts the value of a variant to the type that the application asks for. No integer is rounded.

package flags

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
)

// An exactValue is decoded JSON whose numbers are of the type json.Number.
type exactValue struct{ value any }

func (v *exactValue) UnmarshalJSON(data []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return decoder.Decode(&v.value)
}

func as[T any](value any) (T, bool) {
	typed, ok := value.(T)
	return typed, ok
}

func asInt(value any) (int64, bool) {
	number, _ := value.(json.Number)
	if integer, err := number.Int64(); err == nil {
		return integer, true
	}
	float, err := number.Float64()
	return int64(float), err == nil && max(float, -float) < 1<<53 && float == float64(int64(float))
}

func asFloat(value any) (float64, bool) {
	number, _ := value.(json.Number)
	float, err := number.Float64()
	isInteger := !strings.ContainsAny(string(number), ".eE")
	return float, err == nil && (!isInteger || strconv.FormatFloat(float, 'f', 0, 64) == string(number))
}

func asObject(value any) (any, bool) {
	switch value.(type) {
	case map[string]any, []any:
		return deepCopy(value), true
	}
	return nil, false
}

func deepCopy(value any) any {
	switch value := value.(type) {
	case map[string]any:
		fields := make(map[string]any, len(value))
		for name, field := range value {
			fields[name] = deepCopy(field)
		}
		return fields
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = deepCopy(item)
		}
		return items
	case json.Number:
		if float, ok := asFloat(value); ok {
			return float
		}
	}
	return value
}
