// How operators convert their operands: leniently in comparisons, and strictly in arithmetic.

package flagrules

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

type ordering uint8

const (
	unordered ordering = iota
	less
	same
	greater
)

func (v value) isTruthy() bool {
	switch {
	case v.kind < kindText:
		return v.number != 0
	case v.kind == kindText:
		return v.text() != ""
	}
	return v.size() > 0
}

// order compares two strings by their bytes, and anything else as numbers.
func order(a, b value) ordering {
	if a.kind == kindText && b.kind == kindText {
		return same + ordering(strings.Compare(a.text(), b.text()))
	}
	switch x, y := a.comparable(), b.comparable(); {
	case x < y:
		return less
	case x == y:
		return same
	case x > y:
		return greater
	}
	return unordered
}

// isEqual is the operator "==". Null equals only itself, and lists and objects equal nothing.
func isEqual(a, b value) bool {
	if a.kind == kindText && b.kind == kindText {
		return a.text() == b.text()
	}
	return (a.kind == kindNull) == (b.kind == kindNull) && a.comparable() == b.comparable()
}

func isIdentical(a, b value) bool { return a.kind == b.kind && isEqual(a, b) }

// comparable returns NaN for a value that is no number.
func (v value) comparable() float64 {
	switch {
	case v.kind < kindText:
		return v.number
	case v.kind > kindText:
		return math.NaN()
	case strings.TrimSpace(v.text()) == "":
		return 0
	}
	// The word "inf" is a number here, but digits that overflow are none.
	if n, ok := parseNumber(v.text()); ok && !(math.IsInf(n, 0) && strings.ContainsAny(v.text(), digits)) {
		return n
	}
	return math.NaN()
}

// toNumber converts an operand of arithmetic. A string that is no number counts as zero.
func (e *evaluation) toNumber(v value) float64 {
	switch v.kind {
	case kindNumber:
		return v.number
	case kindText:
		n, _ := parseNumber(v.text())
		return n
	}
	return e.fail(WrongOperand).number
}

// toText takes null as the empty string.
func (e *evaluation) toText(v value) string {
	switch v.kind {
	case kindNull, kindText:
		return v.text()
	case kindNumber:
		return formatNumber(v.number)
	}
	return e.fail(WrongOperand).text()
}

// variantName lets a boolean or a number stand for its text.
func (v value) variantName() (string, bool) {
	switch v.kind {
	case kindText:
		return v.text(), true
	case kindBool:
		return strconv.FormatBool(v.number != 0), true
	case kindNumber:
		return formatNumber(v.number), !math.IsInf(v.number, 0) && !math.IsNaN(v.number)
	}
	return "", false
}

func formatNumber(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

const digits = "0123456789"

// parseNumber reads a decimal number, and returns zero for any other text.
func parseNumber(s string) (float64, bool) {
	// This keeps hexadecimal numbers out, and spares ordinary words the allocation of an error.
	if s == "" || strings.TrimLeft(s, digits+"+-._eE") != "" {
		word := strings.TrimLeft(s, "+-")
		if !strings.EqualFold(word, "inf") && !strings.EqualFold(word, "infinity") && !strings.EqualFold(word, "nan") {
			return 0, false
		}
	}
	n, err := strconv.ParseFloat(s, 64)
	return n, err == nil || errors.Is(err, strconv.ErrRange)
}

// truncate drops the fraction. What does not fit becomes the lowest integer, on every processor.
func truncate(n float64) int64 {
	if math.Abs(n) < 1<<63 {
		return int64(n)
	}
	return math.MinInt64
}

// toIndex returns -1 for a number that no list reaches.
func toIndex(n float64) int {
	if index := truncate(n); index >= 0 && index <= math.MaxInt32 {
		return int(index)
	}
	return -1
}
