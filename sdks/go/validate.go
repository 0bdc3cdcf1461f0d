// Calls Validate on the values below a field with the tag "validate".

package guardian

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// A validation has the values that are being visited, because an UnmarshalJSON method may build cycles.
type validation map[reflect.Value]bool

func validateNested(root reflect.Value) error {
	if !usesTag(root.Type(), tagValidate, map[reflect.Type]bool{}) {
		return nil
	}
	return validation{}.visit(root, "", false)
}

func (open validation) visit(v reflect.Value, path string, tagged bool) error {
	if !v.IsValid() || open[v] {
		return nil
	}
	open[v] = true
	defer delete(open, v)
	if err := open.visitParts(v, path, tagged); err != nil {
		return err
	}
	if !tagged || !v.CanInterface() {
		return nil
	}

	if !v.CanAddr() { // The method may have a pointer as its receiver.
		addressable := reflect.New(v.Type()).Elem()
		addressable.Set(v)
		v = addressable
	}
	if validator, ok := v.Addr().Interface().(interface{ Validate() error }); ok {
		if err := validator.Validate(); err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(path, v.Type().Name()), err)
		}
	}
	return nil
}

func (open validation) visitParts(v reflect.Value, path string, tagged bool) error {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return open.visit(v.Elem(), path, tagged)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if err := open.visit(v.Index(i), fmt.Sprintf("%s[%d]", path, i), tagged); err != nil {
				return err
			}
		}
	case reflect.Map:
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		for _, key := range keys {
			if err := open.visit(v.MapIndex(key), joinPath(path, fmt.Sprint(key)), tagged); err != nil {
				return err
			}
		}
	case reflect.Struct:
		return open.visitFields(v, path, tagged)
	}
	return nil
}

func (open validation) visitFields(v reflect.Value, path string, tagged bool) error {
	for i := range v.NumField() {
		field := v.Type().Field(i)
		tag := field.Tag.Get("json")
		if tag == "-" || !field.IsExported() && !field.Anonymous {
			continue
		}
		fieldPath := path
		if name, _, _ := strings.Cut(tag, ","); name != "" || !field.Anonymous {
			fieldPath = joinPath(path, cmp.Or(name, field.Name))
		}
		if err := open.visit(v.Field(i), fieldPath, tagged || hasTag(field, tagValidate)); err != nil {
			return err
		}
	}
	return nil
}
