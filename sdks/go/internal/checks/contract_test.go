package checks

import (
	"bytes"
	"encoding/json"
	"net/netip"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"guardian.example/guardian"
	"guardian.example/guardian/contract"
)

type left struct{ Promoted, Shadowed, Ambiguous bool }

type right struct{ Ambiguous string }

type everything struct {
	left
	right
	Shadowed int8
	Renamed  uint64 `json:"renamed,omitempty"`
	Skipped  bool   `json:"-"`
	Quoted   int    `json:",string"`
	Address  netip.Addr
	Bytes    []byte
	Weights  map[string]float64
	Raw      json.RawMessage
	Children []*everything
}

func TestContractAgreesWithTheParser(t *testing.T) {
	values := []string{
		`null`, `true`, `127`, `128`, `-128`, `-129`, `0.5`, `18446744073709551615`, `18446744073709551616`,
		`[]`, `[1]`, `[256]`, `[null]`, `{}`, `{"a":1}`, `{"a":"b"}`, `[{"Shadowed":1}]`, `[{"Shadowed":true}]`,
	}
	documents := append([]string{`{"Quoted":"1","Address":"::1","Bytes":"AA=="}`, `{"renamed":"1"}`}, values...)
	for _, name := range []string{
		"Promoted", "Shadowed", "Ambiguous", "renamed", "Skipped", "Quoted", "Address", "Bytes", "Weights", "Raw", "Children",
	} {
		for _, value := range values {
			documents = append(documents, `{"`+name+`":`+value+`}`)
		}
	}
	compare[everything](t, documents)
	compare[*left](t, values)
	compare[[]uint16](t, values)
	compare[json.Number](t, values)
	compare[any](t, values)
}

type endpoint struct {
	Port int `guardian:"required"`
	Next *endpoint
}

type optionalEndpoints struct {
	Pointer *endpoint
	List    []endpoint
	Map     map[string]*endpoint
	Timeout guardian.Duration
}

func TestContractAgreesOnRequiredFieldsAndDurations(t *testing.T) {
	values := []string{
		`null`, `{}`, `{"Port":0}`, `{"Port":null}`, `{"Port":1,"Next":{}}`, `{"Port":1,"Next":null}`,
		`[null]`, `[{}]`, `[{"Port":1}]`, `{"a":null}`, `{"a":{}}`, `30`, `"30"`, `"0"`, `"-1h.5m"`, `"5 s"`, `"1d"`, `""`,
	}
	documents := slices.Clone(values)
	for _, name := range []string{"Pointer", "List", "Map", "Timeout", "Inner"} {
		for _, value := range values {
			documents = append(documents, `{"`+name+`":`+value+`}`)
		}
	}
	compare[optionalEndpoints](t, documents)
	compare[struct{ endpoint }](t, documents)
	compare[struct{ Inner endpoint }](t, documents)
	compare[struct {
		Inner any `guardian:"validate,required"`
	}](t, documents)
}

func compare[T any](t *testing.T, documents []string) {
	t.Helper()
	compiler := jsonschema.NewCompiler()
	check(t, compiler.AddResource("urn:contract", parse(t, contract.For[T]())))
	schema := compiler.MustCompile("urn:contract")
	for _, document := range documents {
		_, parser := guardian.Bind[T](newFake(t, json.RawMessage(document)).Client, "a")
		if validator := schema.Validate(parse(t, []byte(document))); (parser == nil) != (validator == nil) {
			t.Errorf("%s as %T: the parser says %v, the contract %v", document, *new(T), parser, validator)
		}
	}
}

func parse(t *testing.T, text []byte) any {
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	check(t, err)
	return value
}
