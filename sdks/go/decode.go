// Parses a document with encoding/json, without its two silent losses: null as a zero value, and rounded integers.

package guardian

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// exactDigits is the length up to which even a float32 holds every integer.
const exactDigits = 7

func decode[T any](d document) (*T, error) {
	t := reflect.TypeFor[T]()
	if d == "null" && t.Kind() != reflect.Interface && t != reflect.TypeFor[json.RawMessage]() {
		return nil, &json.UnmarshalTypeError{Value: "null", Type: t}
	}
	value := new(T)
	if err := d.decoder().Decode(value); err != nil {
		return nil, withFieldPath[T](d, err)
	}
	if search := newRoundingSearch(d); len(search.integers) > 0 {
		if search.visit(reflect.ValueOf(value)); search.err != nil {
			return nil, search.err
		}
	}
	if err := checkRequired(t, d); err != nil {
		return nil, err
	}
	if err := validateNested(reflect.ValueOf(value)); err != nil {
		return nil, err
	}
	for _, receiver := range []any{value, *value} {
		if validator, ok := receiver.(interface{ Validate() error }); ok {
			return value, validator.Validate()
		}
	}
	return value, nil
}

// withFieldPath names the field whose Unmarshal method returned a [json.UnmarshalTypeError]. encoding/json returns such
// an error as it is, and only its version 2 says where it arose.
func withFieldPath[T any](d document, err error) error {
	if refusal, ok := err.(*json.UnmarshalTypeError); !ok || refusal.Field != "" {
		return err
	}
	again := jsonv2.Unmarshal([]byte(d), new(T), json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false))
	located, ok := errors.AsType[*jsonv2.SemanticError](again)
	if !ok || located.JSONPointer == "" {
		return err
	}
	refusal, ok := located.Err.(*json.UnmarshalTypeError)
	if !ok {
		return err
	}
	named := *refusal
	named.Struct = reflect.TypeFor[T]().Name()
	named.Field = strings.Join(slices.Collect(located.JSONPointer.Tokens()), ".")
	return &named
}

func (d document) decoder() *json.Decoder {
	decoder := json.NewDecoder(strings.NewReader(string(d)))
	decoder.UseNumber()
	return decoder
}

// A roundingSearch looks for a float that is the rounded form of one of a document's integers. It compares values, so
// it need not know how JSON fields are matched to struct fields.
type roundingSearch struct {
	integers map[sizedFloat]json.Number
	seen     map[reflect.Value]bool // an UnmarshalJSON method may build cycles
	err      error
}

type sizedFloat struct {
	value float64
	bits  int
}

func newRoundingSearch(d document) *roundingSearch {
	s := &roundingSearch{integers: map[sizedFloat]json.Number{}, seen: map[reflect.Value]bool{}}
	for tokens := d.decoder(); ; {
		token, err := tokens.Token()
		if err != nil {
			return s
		}
		number, _ := token.(json.Number)
		if len(number) <= exactDigits || strings.ContainsAny(string(number), ".eE") {
			continue
		}
		for _, bits := range []int{32, 64} {
			rounded, err := strconv.ParseFloat(string(number), bits)
			if err == nil && strconv.FormatFloat(rounded, 'f', 0, 64) != string(number) {
				s.integers[sizedFloat{rounded, bits}] = number
			}
		}
	}
}

func (s *roundingSearch) visit(v reflect.Value) {
	if s.seen[v] {
		return
	}
	s.seen[v] = true
	switch v.Kind() {
	case reflect.Float32, reflect.Float64:
		if number, ok := s.integers[sizedFloat{v.Float(), v.Type().Bits()}]; ok {
			s.err = fmt.Errorf("a %s cannot hold the integer %s exactly", v.Kind(), number)
		}
	case reflect.Pointer, reflect.Interface:
		s.visit(v.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, item := range v.Seq2() {
			s.visit(item)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				s.visit(v.Field(i))
			}
		}
	}
}
