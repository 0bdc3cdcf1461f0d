// The operator "in".

package flagrules

import "strings"

// A set is a constant list of strings and numbers. A string finds only strings, but a number also finds numerals.
type set struct {
	texts   map[string]struct{}
	numbers map[float64]struct{}
}

// newSet returns nil for any other operand, because the order of its items decides whether the search fails.
func newSet(whole node) *set {
	if whole.operator != opConstant || whole.constant.kind != kindList {
		return nil
	}
	var e evaluation
	size := whole.constant.size()
	s := &set{texts: make(map[string]struct{}, size), numbers: map[float64]struct{}{}}
	for i := range size {
		item := e.item(whole.constant, i)
		if item.kind == kindText {
			s.texts[item.text()] = struct{}{}
		} else if item.kind != kindNumber {
			return nil
		}
		s.numbers[e.toNumber(item)] = struct{}{}
	}
	return s
}

func (s *set) has(part value) (found bool) {
	switch part.kind {
	case kindText:
		_, found = s.texts[part.text()]
	case kindNumber:
		_, found = s.numbers[part.number]
	}
	return found
}

// isIn finds a part of a string, or an item of a list.
func (e *evaluation) isIn(part, whole value) bool {
	switch whole.kind {
	case kindText:
		if part.kind != kindText {
			e.fail(WrongOperand)
		}
		return strings.Contains(whole.text(), part.text())
	case kindList:
		for i := range whole.size() {
			if e.matches(e.item(whole, i), part) {
				return true
			}
		}
	}
	return false
}

// matches takes an item that is a list as a range of numbers.
func (e *evaluation) matches(item, part value) bool {
	switch {
	case item.kind == kindList:
		if item.size() < 2 {
			e.fail(WrongOperand)
		}
		n := e.toNumber(part)
		return e.toNumber(e.item(item, 0)) <= n && n <= e.toNumber(e.item(item, 1))
	case part.kind == kindNumber:
		return e.toNumber(item) == part.number
	case item.kind == kindObject && part.kind == kindObject:
		e.fail(WrongOperand)
	}
	return isIdentical(item, part)
}
