// Package exactjson compares and edits JSON without rounding its numbers.
package exactjson

import (
	"encoding/json"
	"math/big"
	"strings"
)

// Parse decodes one JSON value. Its numbers are of the type json.Number.
func Parse(text string) (any, error) {
	// A decoder alone would accept text after the value.
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil {
		return nil, err
	}

	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var value any
	err := decoder.Decode(&value)
	return value, err
}

// Encode returns compact JSON without the escapes for HTML.
func Encode(value any) (string, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return strings.TrimSuffix(text.String(), "\n"), err
}

// Canonical returns a text that is equal for all spellings of one value, and is only meant for comparisons.
func Canonical(text string) (string, error) {
	value, err := Parse(text)
	if err != nil {
		return "", err
	}
	return Encode(canonicalValue(value))
}

func canonicalValue(value any) any {
	switch value := value.(type) {
	case json.Number:
		return canonicalNumber(value)
	case []any:
		for i, item := range value {
			value[i] = canonicalValue(item)
		}
	case map[string]any:
		for name, member := range value {
			value[name] = canonicalValue(member)
		}
	}
	return value
}

// canonicalNumber returns the significant digits with an exponent. It never expands the exponent, which may be huge.
func canonicalNumber(number json.Number) json.Number {
	unsigned, isNegative := strings.CutPrefix(strings.ToLower(string(number)), "-")
	mantissa, power, hasPower := strings.Cut(unsigned, "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimLeft(whole+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	if significant == "" {
		return "0"
	}

	exponent := new(big.Int)
	if hasPower {
		exponent.SetString(power, 10)
	}
	exponent.Add(exponent, big.NewInt(int64(len(digits)-len(significant)-len(fraction))))

	if isNegative {
		significant = "-" + significant
	}
	return json.Number(significant + "e" + exponent.String())
}

var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

// Locate returns the object in which a JSON Pointer (RFC 6901) ends, and the name of the member, which need not exist.
// The object is nil unless the pointer leads through objects only.
func Locate(document any, pointer string) (parent map[string]any, name string) {
	rest, isMember := strings.CutPrefix(pointer, "/")
	if !isMember {
		return nil, ""
	}

	for token := range strings.SplitSeq(rest, "/") {
		parent, _ = document.(map[string]any)
		name = pointerEscapes.Replace(token)
		document = parent[name]
	}
	return parent, name
}

// Parent returns the pointer of the value that holds a member. The pointer must not be empty.
func Parent(pointer string) string {
	return pointer[:strings.LastIndex(pointer, "/")]
}

// MakePlace is Locate, but first adds the objects that are missing on the way.
func MakePlace(document any, pointer string) (parent map[string]any, name string) {
	if strings.Count(pointer, "/") > 1 {
		holder, name := MakePlace(document, Parent(pointer))
		if _, exists := holder[name]; holder != nil && !exists {
			holder[name] = map[string]any{}
		}
	}
	return Locate(document, pointer)
}
