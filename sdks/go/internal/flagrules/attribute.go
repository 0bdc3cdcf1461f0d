// Reads a Go value of the context as the server would get it from encoding/json. Common types are read in place.

package flagrules

import (
	"encoding"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"reflect"
)

func (e *evaluation) read(attribute any) value {
	if _, ok := attribute.(string); ok {
		return value{kind: kindText, data: attribute}
	}
	v := valueOf(attribute)
	if v.kind == kindInvalid {
		return e.fail(WrongAttribute)
	}
	return v
}

// noteTargetingKey keeps the key, which a segment's list reads several times. It fails nothing.
func (e *evaluation) noteTargetingKey(attribute any) {
	if _, ok := attribute.(string); ok {
		e.targetingKey = value{kind: kindText, data: attribute}
	} else {
		e.targetingKey = valueOf(attribute)
	}
}

// readTargetingKey returns a text or null. Any other key fails the evaluation.
func (e *evaluation) readTargetingKey() value {
	if e.targetingKey.kind != kindText && e.targetingKey.kind != kindNull {
		return e.fail(WrongTargetingKey)
	}
	return e.targetingKey
}

func valueOf(attribute any) value {
	switch typed := attribute.(type) {
	case nil:
		return value{}
	case string:
		return value{kind: kindText, data: attribute}
	case bool:
		return boolean(typed)
	case float64:
		return number(typed)
	case int:
		return number(float64(typed))
	case []any:
		return container(kindList, attribute, typed == nil)
	case []string:
		return container(kindList, attribute, typed == nil)
	case map[string]any:
		return container(kindObject, attribute, typed == nil)
	case map[string]string:
		return container(kindObject, attribute, typed == nil)
	case json.Number, json.Marshaler, jsonv2.MarshalerTo, encoding.TextMarshaler, encoding.TextAppender:
		return throughJSON(attribute)
	}

	// A float32 is not among these, because JSON has its shortest digits, and not its exact value.
	switch reflected := reflect.ValueOf(attribute); {
	case reflected.Kind() == reflect.String:
		return value{kind: kindText, data: attribute}
	case reflected.Kind() == reflect.Bool:
		return boolean(reflected.Bool())
	case reflected.Kind() == reflect.Float64:
		return number(reflected.Float())
	case reflected.CanInt():
		return number(float64(reflected.Int()))
	case reflected.CanUint():
		return number(float64(reflected.Uint()))
	}
	return throughJSON(attribute)
}

func container(k kind, parts any, isNil bool) value {
	if isNil {
		return value{}
	}
	return value{kind: k, data: parts}
}

func throughJSON(attribute any) (v value) {
	defer func() {
		if recover() != nil { // in a method of the application
			v = value{kind: kindInvalid}
		}
	}()
	var plain any
	if document, err := json.Marshal(attribute); err != nil || json.Unmarshal(document, &plain) != nil {
		return value{kind: kindInvalid}
	}
	return valueOf(plain)
}
