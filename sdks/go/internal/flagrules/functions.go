// The operators that calculate numbers, strings and lists.

package flagrules

import (
	"math"
	"strings"
	"unicode/utf8"
)

func (n *node) calculate(user map[string]any, e *evaluation) float64 {
	result := e.toNumber(n.operand(0, user, e))
	if n.operator == opSubtract && len(n.operands) == 1 {
		return -result
	}
	if n.operator == opAdd && result == 0 {
		result = 0 // A sum is never the negative zero.
	}

	for i := 1; i < len(n.operands); i++ {
		switch next := e.toNumber(n.operand(i, user, e)); {
		case n.operator == opAdd:
			result += next
		case n.operator == opSubtract:
			result -= next
		case n.operator == opMultiply:
			result *= next
		case n.operator == opDivide:
			result /= next
		case n.operator == opRemainder:
			result = math.Mod(result, next)
		case n.operator == opMin && next < result, n.operator == opMax && next > result:
			result = next
		}
	}
	return result
}

// concatenate trims the result of two or more operands.
func (n *node) concatenate(user map[string]any, e *evaluation) value {
	if len(n.operands) == 1 {
		only := n.operand(0, user, e)
		if only.kind == kindText {
			return only
		}
		return text(e.toText(only))
	}
	joined := make([]byte, 0, 128) // on the stack
	for i := range n.operands {
		joined = append(joined, e.toText(n.operand(i, user, e))...)
	}
	return text(strings.TrimSpace(string(joined)))
}

// substring counts characters, and negative numbers from the end. A start outside of the string selects all of it.
func (n *node) substring(user map[string]any, e *evaluation) value {
	whole := e.toText(n.operand(0, user, e))
	start := truncate(e.toNumber(n.operand(1, user, e)))
	count := int64(utf8.RuneCountInString(whole))
	given := number(float64(count))
	if len(n.operands) > 2 {
		given = n.operand(2, user, e)
	}

	if start < 0 {
		start += count
	}
	if start < 0 || start > count {
		return text(whole)
	}
	length := truncate(e.toNumber(given))
	if length < 0 {
		length += count - start
	}
	if length < 0 {
		return e.fail(WrongOperand)
	}
	rest := whole[offsetOf(whole, start):]
	return text(rest[:offsetOf(rest, length)])
}

// offsetOf returns the bytes of the first characters of s.
func offsetOf(s string, characters int64) int {
	for offset := range s {
		if characters == 0 {
			return offset
		}
		characters--
	}
	return len(s)
}

// merge joins the items of lists, and other operands themselves.
func (n *node) merge(user map[string]any, e *evaluation) value {
	items := make([]value, 0, len(n.operands))
	for i := range n.operands {
		operand := n.operand(i, user, e)
		if operand.kind != kindList {
			items = append(items, operand)
			continue
		}
		for index := range operand.size() {
			items = append(items, e.item(operand, index))
		}
	}
	return list(items)
}
