package provider

import (
	"errors"
	"testing"

	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

func TestSpellings(t *testing.T) {
	check := func(spelling spelling, one, other string, isEqual bool) {
		t.Helper()
		first, firstErr := spelling(one)
		second, secondErr := spelling(other)
		if err := errors.Join(firstErr, secondErr); err != nil || (first == second) != isEqual {
			t.Errorf("%s and %s, with the error %v", first, second, err)
		}
	}

	check(exactjson.Canonical, `{"a": 1.0, "b": "\u003c"}`, `{"b":"<","a":1}`, true)
	check(exactjson.Canonical, `[1e0, 100, 0.50, -0.0]`, `[1, 1E+2, 5e-1, 0]`, true)
	check(exactjson.Canonical, `10e99999999999999999999`, `1e100000000000000000000`, true)
	check(exactjson.Canonical, `9007199254740993`, `9007199254740992`, false)
	check(exactjson.Canonical, `-1`, `1`, false)
	check(exactjson.Canonical, `10`, `1`, false)
	check(exactjson.Canonical, `"1e0"`, `1`, false)
	check(exactjson.Canonical, `[1, 2]`, `[2, 1]`, false)
	check(exactjson.Canonical, `{"a": null}`, `{}`, false)
	check(canonicalTime, "2030-01-01T01:00:00.1234+01:00", "2030-01-01T00:00:00.123Z", true)
	check(canonicalTime, "2030-01-01T01:00:00+01:00", "2030-01-01T01:00:00Z", false)
	check(canonicalNetwork, "FD00:0::1", "fd00::1/128", true)
	check(canonicalPlan, `{"stages": [{"percent": 5}]}`, `{"stages": [{"percent": 6}]}`, false)
	check(canonicalPlan, `{"timeout_seconds": 600}`, `{}`, true)
	check(canonicalPlan, `{"signals": false}`, `{}`, false)
	check(canonicalPlan, `{"ignore_routes": ["job", "GET /a", "job"]}`, `{"ignore_routes": ["GET /a", "job"]}`, true)
	check(canonicalPlan, `{"ignore_routes": ["job"]}`, `{}`, false)
	check(canonicalExceptions, `[{"approvals": 0}]`, `[{}]`, false)
	check(canonicalExceptions, `[{"keys": ["a"]}, {"keys": ["b"]}]`, `[{"keys": ["b"]}, {"keys": ["a"]}]`, false)
}

func TestInvalidJSONHasNoSpelling(t *testing.T) {
	for _, text := range []string{"", "{", "1 2", "{}]"} {
		if _, err := exactjson.Canonical(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
