// The struct tag "guardian", by which a type opts in to stricter checks.

package guardian

import (
	"reflect"
	"slices"
	"strings"
)

const (
	tagRequired = "required"
	tagValidate = "validate"
)

func hasTag(field reflect.StructField, word string) bool {
	return slices.Contains(strings.Fields(strings.ReplaceAll(field.Tag.Get("guardian"), ",", " ")), word)
}

// usesTag reports whether a field at any depth of t has the tag.
func usesTag(t reflect.Type, word string, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return usesTag(t.Elem(), word, seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if hasTag(field, word) || usesTag(field.Type, word, seen) {
				return true
			}
		}
	}
	return false
}

// joinPath extends a path such as "backends[1]" for an error.
func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
