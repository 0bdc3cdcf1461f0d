// A duration that people can write.

package guardian

import (
	"encoding/json"
	"fmt"
	"reflect"
	"time"
)

// A Duration is written as a string for [time.ParseDuration], such as "5s" or "1h30m". It refuses a number, which a
// plain [time.Duration] takes as nanoseconds.
type Duration struct{ time.Duration }

// MarshalText returns a text such as "1m30s".
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText parses a text such as "5s".
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	if err != nil {
		// withFieldPath adds the field's path only to this type of error.
		value := fmt.Sprintf(`%q (expected a text such as "5s")`, text)
		return &json.UnmarshalTypeError{Value: value, Type: reflect.TypeFor[Duration]()}
	}
	d.Duration = parsed
	return nil
}
