package flagrules

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

type user = map[string]any

func flagWith(rule string) *Flag {
	return Compile("checkout/new", `{"variants": {"true": true, "false": false}, "targeting": `+rule+`}`)
}

// check takes the name of a variant or an outcome as want.
func check(t *testing.T, rule string, u user, want any) {
	t.Helper()
	variant, outcome := flagWith(rule).Choose(u)
	var got any = outcome
	if variant != nil {
		got = variant.Name
	}
	if got != want {
		t.Errorf("%.100s: got %v, want %v", rule, got, want)
	}
}

// thousandBuckets has the numbers of its buckets as variants.
func thousandBuckets(subject string) *Flag {
	var variants, buckets []string
	for i := range 1000 {
		variants, buckets = append(variants, fmt.Sprintf(`"%d": %d`, i, i)), append(buckets, fmt.Sprintf(`["%d"]`, i))
	}
	return Compile("checkout/new", fmt.Sprintf(`{"variants": {%s}, "targeting": {"fractional": [%s%s]}}`,
		strings.Join(variants, ","), subject, strings.Join(buckets, ",")))
}

func bucketOf(f *Flag, u user) string {
	variant, outcome := f.Choose(u)
	if variant == nil {
		return fmt.Sprint("outcome ", outcome)
	}
	return variant.Name
}

// The numbers are those of the server's tests, for encodings that the conformance suite leaves out.
func TestUnusualNumbersKeepTheirBuckets(t *testing.T) {
	f := thousandBuckets(`{"var": "x"},`)
	for x, want := range map[float64]string{1e19: "523", 1e20: "734", -1023.5: "293", 5.960464477539063e-8: "895"} {
		if got := bucketOf(f, user{"x": x}); got != want {
			t.Errorf("%v: got %s, want %s", x, got, want)
		}
	}
}

type (
	plan    string
	level   uint8
	toggle  bool
	shouted string
	faulty  struct{}
	device  struct {
		OS     string `json:"os"`
		Width  int    `json:"width,omitempty"`
		Secret string `json:"-"`
	}
)

func (s shouted) MarshalText() ([]byte, error) { return []byte(strings.ToUpper(string(s))), nil }

func (faulty) MarshalJSON() ([]byte, error) { panic("boom") }

func TestGoValuesCountAsTheirJSON(t *testing.T) {
	var flags []*Flag
	for _, subject := range []string{`{"var": "x"}`, `{"var": "x.os"}`, `{"var": "x.1"}`, `{"!!": [{"var": "x"}]}`,
		`{"in": ["b", {"var": "x"}]}`, `{"in": [{"var": "x"}, ["007", "pro"]]}`, `{"cat": [{"var": "x"}]}`} {
		flags = append(flags, thousandBuckets(subject+","))
	}
	for _, attribute := range []any{
		7, int8(-7), int64(1<<53 + 1), uint64(1 << 63), float32(0.1), json.Number("7"), time.Second, level(7), new(7),
		plan("pro"), plan(""), shouted("pro"), toggle(true), []byte("ab"), json.RawMessage(`["a", "b"]`),
		time.Unix(0, 0).UTC(), netip.MustParseAddr("192.0.2.1"),
		[]string{"a", "b"}, []string{}, []int{1, 7}, [2]plan{"a", "b"}, []any{1, plan("b"), []string{"c"}},
		map[string]string{"os": "ios", "a": ""}, map[string]int{"os": 7}, map[int]bool{1: true},
		user{"os": plan("ios"), "size": user{"width": 7}}, device{OS: "ios", Secret: "s"}, &device{Width: 7},
		[]string(nil), []any(nil), map[string]string(nil), user(nil), (*device)(nil), (*time.Time)(nil),
	} {
		var plain any
		if document, err := json.Marshal(attribute); err != nil || json.Unmarshal(document, &plain) != nil {
			t.Fatalf("%#v is not JSON", attribute)
		}
		for i, f := range flags {
			if got, want := bucketOf(f, user{"x": attribute}), bucketOf(f, user{"x": plain}); got != want {
				t.Errorf("%#v in the rule %d: got %s, want %s", attribute, i, got, want)
			}
		}
	}
}

func TestOnlyAnAttributeThatIsReadMustBeJSON(t *testing.T) {
	circle := user{}
	circle["a"], circle["b"] = circle, circle
	for _, attribute := range []any{func() {}, make(chan int), faulty{}, []any{1i}, circle} {
		u := user{"x": attribute, "beta": true}
		check(t, `{"fractional": [{"var": "x"}, ["true"]]}`, u, WrongAttribute)
		check(t, `{"var": "beta"}`, u, "true")
	}
}

func TestATargetingKeyThatIsReadIsAString(t *testing.T) {
	const rule = `{"===": [{"var": "targetingKey"}, "ann"]}`
	check(t, rule, user{"targetingKey": plan("ann")}, "true")
	check(t, rule, user{"targetingKey": nil}, "false")
	check(t, rule, nil, "false")
	check(t, `{"fractional": [["true"]]}`, user{"targetingKey": netip.IPv6Loopback()}, "true")
	for _, key := range []any{7, false, []string{"ann"}, faulty{}} {
		u := user{"targetingKey": key, "beta": true, "path": "targetingKey"}
		check(t, rule, u, WrongTargetingKey)
		check(t, `{"var": "targetingKey.0"}`, u, WrongTargetingKey)
		check(t, `{"var": {"var": "path"}}`, u, WrongTargetingKey)
		check(t, `{"missing_some": [1, ["targetingKey"]]}`, u, WrongTargetingKey)
		check(t, `{"or": [{"var": "beta"}, {"var": "targetingKey"}]}`, u, "true")
	}
}

func TestEveryWayToThePropertiesHasTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().Unix()
		properties := user{"flagKey": "checkout/new", "timestamp": now}
		for subject, want := range map[string]any{
			`{"var": "$flagd.timestamp"}`:                    now,
			`{"var": ["$flagd.timestamp", {"var": "path"}]}`: now,
			`{"var": {"var": "path"}}`:                       now,
			`{"var": "$flagd"}`:                              properties,
			`{"var": ""}`:                                    user{"path": "$flagd.timestamp", "$flagd": properties},
		} {
			u := user{"path": "$flagd.timestamp", "$flagd": 1}
			got, want := bucketOf(thousandBuckets(subject+","), u), bucketOf(thousandBuckets(`{"var": "x"},`), user{"x": want})
			if got != want || u["$flagd"] != 1 {
				t.Errorf("%s: got %s, want %s, and the context is %v", subject, got, want, u)
			}
		}
	})
}

func TestCalculatedPathsAreFollowed(t *testing.T) {
	u := user{"paths": []string{"a.1", "b"}, "path": "b", "a": []int{0, 1}}
	check(t, `{"in": ["b", {"missing": {"var": "paths"}}]}`, u, "true")
	check(t, `{"in": ["a.1", {"missing": {"var": "paths"}}]}`, u, "false")
	check(t, `{"in": ["b", {"missing": {"var": "path"}}]}`, u, "true")
	check(t, `{"!": [{"missing_some": [1, {"var": "paths"}]}]}`, u, "true")
	check(t, `{"!": [{"missing_some": [2, {"var": "paths"}]}]}`, u, "false")
	check(t, `{"var": [{"var": "path"}, "true"]}`, u, "true")
	check(t, `{"missing": {"var": "absent"}}`, u, WrongOperand)
}

func TestNumeralsAreThoseOfTheServer(t *testing.T) {
	for numeral, isPositive := range map[string]bool{
		"1_0": true, "+.5": true, "Inf": true, "infinity": true, "1e999": false, "0x1p4": false, "1__0": false, " 1": false,
	} {
		check(t, `{">": [{"var": "x"}, 0]}`, user{"x": numeral}, strconv.FormatBool(isPositive))
	}
}

func TestAFaultInAnUncheckedRuleFailsOnlyWhereItIsReached(t *testing.T) {
	check(t, `{"some": [[], true]}`, nil, Malformed)
	check(t, `{"if": ["killed", "false", {"some": [[], true]}]}`, nil, "false")
	for name := range operators {
		for _, operands := range []string{`[]`, `null`, `"a"`, `[[]]`, `[1, {"var": "a"}, [{}], "b"]`} {
			if _, outcome := flagWith(fmt.Sprintf(`{%q: %s}`, name, operands)).Choose(nil); outcome == Static {
				t.Errorf("%s with %s counts as no rule", name, operands)
			}
		}
	}
}
