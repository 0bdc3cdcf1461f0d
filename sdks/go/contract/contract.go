// Package contract describes what guardian.Bind accepts for a type, as a JSON Schema for `guardian contract set`. It
// needs no server.
package contract

import (
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
)

// For returns the JSON Schema of the documents that parse as a T. As in [encoding/json], JSON fields may be missing,
// unknown or null, unless the tag `guardian:"required"` forbids it.
//
// The schema accepts more than the application in these cases, which only a rollout catches: the rules within
// Validate, UnmarshalJSON and UnmarshalText; the text of map keys, Base64 and quoted numbers; 1.0 for an integer; a
// number that a float cannot hold; and a JSON field whose name differs from its struct field's only in case. A required
// JSON field must have its exact name here.
func For[T any]() json.RawMessage {
	t := reflect.TypeFor[T]()
	b := builder{names: map[reflect.Type]string{}, open: map[reflect.Type]bool{}, definitions: schema{}}
	root := b.describe(t)
	if t.Kind() != reflect.Interface && t != reflect.TypeFor[json.RawMessage]() {
		forbidNull(root)
	}
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	if len(b.definitions) > 0 {
		root["$defs"] = b.definitions
	}
	text, _ := json.MarshalIndent(root, "", "  ") // it cannot fail for a tree of maps, strings and integers
	return text
}

// durationPattern is the syntax of time.ParseDuration.
const durationPattern = `^[-+]?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$`

type schema = map[string]any

type builder struct {
	open        map[reflect.Type]bool   // the types that are being described
	names       map[reflect.Type]string // of the types that contain themselves
	definitions schema
}

func (b *builder) describe(t reflect.Type) schema {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if b.open[t] && b.names[t] == "" {
		b.names[t] = fmt.Sprintf("type%d", len(b.names)+1)
	}
	if b.names[t] == "" {
		b.open[t] = true
		described := b.expand(t)
		delete(b.open, t)
		if b.names[t] == "" {
			return described
		}
		b.definitions[b.names[t]] = described
	}
	return schema{"$ref": "#/$defs/" + b.names[t]}
}

func (b *builder) expand(t reflect.Type) schema {
	zero := reflect.Zero(t)
	switch kind := t.Kind(); {
	case implements[json.Unmarshaler](t), kind == reflect.Interface && t.NumMethod() == 0:
		return schema{}
	case t == reflect.TypeFor[json.Number]():
		return schema{"anyOf": []schema{{"type": orNull("number")}, {"type": "string"}}}
	case t.PkgPath() == "guardian.example/guardian" && t.Name() == "Duration":
		return schema{"type": orNull("string"), "pattern": durationPattern}
	case implements[encoding.TextUnmarshaler](t), kind == reflect.String:
		return schema{"type": orNull("string")}
	case kind == reflect.Bool:
		return schema{"type": orNull("boolean")}
	case zero.CanInt():
		limit := int64(math.MaxInt64) >> (64 - t.Bits())
		return schema{"type": orNull("integer"), "minimum": -limit - 1, "maximum": limit}
	case zero.CanUint():
		return schema{"type": orNull("integer"), "minimum": 0, "maximum": uint64(math.MaxUint64) >> (64 - t.Bits())}
	case zero.CanFloat():
		return schema{"type": orNull("number")}
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return schema{"anyOf": []schema{{"type": "string"}, {"type": orNull("array"), "items": b.describe(t.Elem())}}}
	case kind == reflect.Slice, kind == reflect.Array:
		return schema{"type": orNull("array"), "items": b.describeItem(t.Elem())}
	case kind == reflect.Map:
		return schema{"type": orNull("object"), "additionalProperties": b.describeItem(t.Elem())}
	case kind == reflect.Struct:
		return b.expandStruct(t)
	}
	return schema{"type": "null"} // nothing else parses as a function or a channel
}

func (b *builder) expandStruct(t reflect.Type) schema {
	properties := schema{}
	var required []string
	for _, m := range jsonFields(t) {
		property := b.describe(m.kind)
		if isRequired(m) {
			forbidNull(property)
			required = append(required, m.name)
		}
		properties[m.name] = property
	}
	described := schema{"type": orNull("object"), "properties": properties}
	if len(required) > 0 {
		described["required"] = required
	}
	return described
}

func (b *builder) describeItem(t reflect.Type) schema {
	described := b.describe(t)
	if hasRequiredField(t) {
		forbidNull(described)
	}
	return described
}

func isRequired(m jsonField) bool { return m.required || !m.indirect && hasRequiredField(m.kind) }

func hasRequiredField(t reflect.Type) bool {
	parsesItself := implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t)
	return t.Kind() == reflect.Struct && !parsesItself && slices.ContainsFunc(jsonFields(t), isRequired)
}

func forbidNull(s schema) {
	if types, ok := s["type"].([]string); ok {
		s["type"] = types[0]
	} else {
		s["not"] = schema{"type": "null"}
	}
}

func orNull(name string) []string { return []string{name, "null"} }

func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}
