// The operator sem_ver: Semantic Versioning 2.0.0 with an optional "v", and with "1" and "1.2" as short forms.
// Numbers may have any length.

package flagrules

import (
	"cmp"
	"strings"
)

type version struct {
	numbers    [3]string
	preRelease string
}

// compareVersions returns null if an operand is no version, or the comparison is unknown.
func (n *node) compareVersions(user map[string]any, e *evaluation) value {
	a, isValid := parseVersion(n.operand(0, user, e))
	comparison, b := n.operand(1, user, e).text(), n.version
	if b == nil {
		calculated, ok := parseVersion(n.operand(2, user, e))
		b, isValid = &calculated, isValid && ok
	}
	if !isValid {
		return value{}
	}

	switch comparison {
	case "=":
		return boolean(a.compare(b) == 0)
	case "!=":
		return boolean(a.compare(b) != 0)
	case "<":
		return boolean(a.compare(b) < 0)
	case "<=":
		return boolean(a.compare(b) <= 0)
	case ">":
		return boolean(a.compare(b) > 0)
	case ">=":
		return boolean(a.compare(b) >= 0)
	case "^":
		return boolean(a.numbers[0] == b.numbers[0])
	case "~":
		return boolean(a.numbers[0] == b.numbers[0] && a.numbers[1] == b.numbers[1])
	}
	return value{}
}

func parseVersion(v value) (parsed version, ok bool) {
	s := v.text()
	// A number counts with its text, unless flagd would write it with an exponent.
	if v.kind == kindNumber && (v.number == 0 || v.number >= 1e-4 && v.number < 1e6) {
		s = formatNumber(v.number)
	}
	if s != "" && (s[0] == 'v' || s[0] == 'V') {
		s = s[1:]
	}

	parsed.numbers = [3]string{"0", "0", "0"}
	for i := range parsed.numbers {
		length := leadingDigits(s)
		if length == 0 || hasLeadingZero(s[:length]) {
			return parsed, false
		}
		if parsed.numbers[i], s = s[:length], s[length:]; s == "" {
			return parsed, true
		}
		if i < len(parsed.numbers)-1 {
			if s, ok = strings.CutPrefix(s, "."); !ok {
				return parsed, false
			}
		}
	}

	s, build, hasBuild := strings.Cut(s, "+")
	if hasBuild && !areIdentifiers(build, true) {
		return parsed, false
	}
	parsed.preRelease, ok = strings.CutPrefix(s, "-")
	return parsed, s == "" || ok && areIdentifiers(parsed.preRelease, false)
}

func (v *version) compare(other *version) int {
	for i, own := range v.numbers {
		if own != other.numbers[i] {
			return compareIdentifiers(own, other.numbers[i])
		}
	}
	a, b := v.preRelease, other.preRelease
	if a == "" || b == "" {
		return cmp.Compare(len(b), len(a)) // A release follows its pre-releases.
	}
	for a != "" && b != "" {
		own, ownRest, _ := strings.Cut(a, ".")
		others, othersRest, _ := strings.Cut(b, ".")
		if own != others {
			return compareIdentifiers(own, others)
		}
		a, b = ownRest, othersRest
	}
	return cmp.Compare(len(a), len(b))
}

// compareIdentifiers sorts numbers by their value, and words after all numbers.
func compareIdentifiers(a, b string) int {
	switch aIsNumeric, bIsNumeric := isNumeric(a), isNumeric(b); {
	case aIsNumeric && bIsNumeric && len(a) != len(b):
		return cmp.Compare(len(a), len(b))
	case aIsNumeric == bIsNumeric:
		return strings.Compare(a, b)
	case aIsNumeric:
		return -1
	}
	return 1
}

func areIdentifiers(s string, allowsLeadingZeros bool) bool {
	for part := range strings.SplitSeq(s, ".") {
		if part == "" || strings.ContainsFunc(part, isForeign) || !allowsLeadingZeros && hasLeadingZero(part) {
			return false
		}
	}
	return true
}

func isForeign(c rune) bool {
	return c != '-' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
}

func leadingDigits(s string) (length int) {
	for length < len(s) && s[length] >= '0' && s[length] <= '9' {
		length++
	}
	return length
}

func isNumeric(s string) bool { return leadingDigits(s) == len(s) }

func hasLeadingZero(s string) bool { return len(s) > 1 && s[0] == '0' && isNumeric(s) }
