// Checks the tag "required" against the document, because a parsed value does not show what was missing.

package guardian

import (
	"encoding"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

func checkRequired(t reflect.Type, d document) error {
	if !usesTag(t, tagRequired, map[reflect.Type]bool{}) {
		return nil
	}
	var root any
	if err := d.decoder().Decode(&root); err != nil {
		return err
	}
	return requireWithin(t, root, "")
}

// requireWithin takes a JSON value that parses as a t, or nil for a missing one.
func requireWithin(t reflect.Type, value any, path string) error {
	switch reflect.New(t).Interface().(type) {
	case json.Unmarshaler, encoding.TextUnmarshaler:
		return nil // Its fields say nothing about the document.
	}
	object, _ := value.(map[string]any)
	switch t.Kind() {
	case reflect.Pointer:
		if value != nil {
			return requireWithin(t.Elem(), value, path)
		}
	case reflect.Slice, reflect.Array:
		items, _ := value.([]any)
		for i, item := range items {
			if err := requireWithin(t.Elem(), item, fmt.Sprintf("%s[%d]", path, i)); err != nil {
				return err
			}
		}
	case reflect.Map:
		for _, name := range slices.Sorted(maps.Keys(object)) {
			if err := requireWithin(t.Elem(), object[name], joinPath(path, name)); err != nil {
				return err
			}
		}
	case reflect.Struct:
		return requireFields(jsonFields(t), object, path)
	}
	return nil
}

func requireFields(all []jsonField, object map[string]any, path string) error {
	given := map[int][]any{} // Names that differ in case may set the same field.
	for _, name := range slices.Sorted(maps.Keys(object)) {
		i := slices.IndexFunc(all, func(m jsonField) bool { return m.name == name })
		if i < 0 {
			i = slices.IndexFunc(all, func(m jsonField) bool { return strings.EqualFold(m.name, name) })
		}
		given[i] = append(given[i], object[name])
	}
	for i, m := range all {
		if given[i] == nil {
			given[i] = []any{nil}
		}
		for _, value := range given[i] {
			if err := m.require(value, joinPath(path, m.name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m jsonField) require(value any, path string) error {
	switch {
	case value == nil && m.required:
		return fmt.Errorf("%s is required, but is missing or null", path)
	case value == nil && m.indirect:
		return nil
	}
	return requireWithin(m.kind, value, path)
}
