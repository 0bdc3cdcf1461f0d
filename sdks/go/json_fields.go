// Finds the JSON fields of a struct by the rules of encoding/json for tags and embedded structs. The module contract
// does not depend on this one, and has the same rules. A test compares the two.

package guardian

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

type jsonField struct {
	name     string
	kind     reflect.Type
	required bool // by its tag
	indirect bool // whether it is behind a pointer
	rank     int  // among fields of one name, the lowest wins: by depth, then a tag. After a tie, all are ignored
}

func jsonFields(t reflect.Type) []jsonField {
	all := fields([]reflect.Type{t})
	var winners []jsonField
	for i, m := range all {
		hides := func(other jsonField) bool { return other.name == m.name && other.rank <= m.rank }
		if !slices.ContainsFunc(all[:i], hides) && !slices.ContainsFunc(all[i+1:], hides) {
			winners = append(winners, m)
		}
	}
	return winners
}

// fields lists the fields of the last struct of a path, in which each embeds the next.
func fields(path []reflect.Type) []jsonField {
	var found []jsonField
	t := path[len(path)-1]
	for field := range t.Fields() {
		kind, tag := field.Type, field.Tag.Get("json")
		if kind.Kind() == reflect.Pointer {
			kind = kind.Elem()
		}
		name, _, _ := strings.Cut(tag, ",")
		embedded := field.Anonymous && kind.Kind() == reflect.Struct
		switch {
		case tag == "-", !field.IsExported() && !embedded:
		case embedded && name == "":
			if !slices.Contains(path, kind) {
				for _, m := range fields(append(path, kind)) {
					m.indirect = m.indirect || kind != field.Type
					found = append(found, m)
				}
			}
		default:
			m := jsonField{name: cmp.Or(name, field.Name), kind: kind, rank: 2 * len(path)}
			m.required = hasTag(field, tagRequired)
			m.indirect = kind != field.Type
			if name == "" {
				m.rank++
			}
			found = append(found, m)
		}
	}
	return found
}
