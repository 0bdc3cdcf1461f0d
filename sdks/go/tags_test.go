package guardian

import (
	"errors"
	"strings"
	"testing"
	"time"
)

type backend struct {
	Port count `json:"port" guardian:"required"`
}

type upstream struct {
	List     []backend          `json:"list" guardian:"validate"`
	Map      map[string]backend `json:"map" guardian:"validate"`
	Pointer  *count             `json:"pointer" guardian:"validate"`
	Untagged *backend           `json:"untagged"`
	Timeout  Duration           `json:"timeout"`
	Next     *upstream          `json:"next"`
}

func refuses[T any](t *testing.T, d document, want string) {
	t.Helper()
	if _, err := decode[T](d); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", d, err, want)
	}
}

func TestRequiredFields(t *testing.T) {
	equal(t, parses[upstream](`{"list":[{"port":0},{"PORT":1}],"untagged":null}`), true)
	refuses[backend](t, `{"prot":1}`, "port is required")
	refuses[backend](t, `{"port":1,"Port":null}`, "port is required")
	refuses[upstream](t, `{"list":[{"port":1},null]}`, "list[1].port is required")
	refuses[upstream](t, `{"next":{"map":{"eu":{"port":null}}}}`, "next.map.eu.port is required")
	refuses[struct{ Main backend }](t, `{}`, "Main.port is required")
}

func TestNestedValidationNeedsTheTag(t *testing.T) {
	equal(t, parses[upstream](`{"untagged":{"port":-1}}`), true)
	refuses[upstream](t, `{"list":[{"port":1},{"port":-1}]}`, "list[1].port: negative")
	refuses[upstream](t, `{"next":{"map":{"eu":{"port":-1}}}}`, "next.map.eu.port: negative")
	_, err := decode[upstream](`{"pointer":-1}`)
	equal(t, errors.Is(err, errNegative), true)
}

func TestADurationNeedsAUnit(t *testing.T) {
	refuses[upstream](t, `{"timeout":30}`, "timeout")
	refuses[upstream](t, `{"timeout":"30"}`, "timeout")
	refuses[upstream](t, `{"next":{"timeout":"30"}}`, "upstream.next.timeout")
	f := newFake(t)
	for _, given := range []any{"90s", Duration{90 * time.Second}} {
		check(t, f.Set("timeout", given))
		timeout, err := Bind[Duration](f.Client, "timeout")
		check(t, err)
		equal(t, timeout.Get().Duration, 90*time.Second)
	}
}
