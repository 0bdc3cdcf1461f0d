// Evaluates the nodes of a rule for one context.

package flagrules

import "strings"

// An evaluation goes on with null after a failure, which spares every operator a check. The context is no field,
// because it would then escape together with the targeting key.
type evaluation struct {
	flagKey      value
	targetingKey value   // of any kind; rules use readTargetingKey
	failure      Outcome // the first one
	unixSeconds  int64   // only if the rule may read it
}

func (e *evaluation) fail(cause Outcome) value {
	if !e.failure.Failed() {
		e.failure = cause
	}
	return value{}
}

// evaluate has the leaves. Its small frame makes them cheap.
func (n *node) evaluate(user map[string]any, e *evaluation) value {
	switch n.operator {
	case opConstant:
		return n.constant
	case opAttribute:
		return e.read(user[n.name])
	case opTargetingKey:
		return e.readTargetingKey()
	case opIf:
		return n.branch(user, e).evaluate(user, e)
	}
	return n.apply(user, e)
}

func (n *node) apply(user map[string]any, e *evaluation) value {
	switch n.operator {
	case opList:
		return n.given(user, e)
	case opAnd, opOr:
		return n.junction(user, e)
	case opLookup:
		return n.lookups[0].find(user, e)
	case opVar:
		return n.variable(user, e)
	case opMissing:
		return n.missing(user, e)
	case opMissingSome:
		return n.missingSome(user, e)
	case opFractional:
		return n.fractional(user, e)
	case opCat:
		return n.concatenate(user, e)
	case opSubstr:
		return n.substring(user, e)
	case opMerge:
		return n.merge(user, e)
	case opSemVer:
		return n.compareVersions(user, e)
	case opStartsWith, opEndsWith:
		return n.hasAffix(user, e)
	case opAdd, opSubtract, opMultiply, opDivide, opRemainder, opMin, opMax:
		return number(n.calculate(user, e))
	case opNot, opTruthy, opEqual, opNotEqual, opIdentical, opNotIdentical, opIn, opInSet,
		opLess, opAtMost, opGreater, opAtLeast:
		return boolean(n.holds(user, e))
	}
	return e.fail(Malformed)
}

// holds has the operators that always give a boolean, so that a condition needs no value.
func (n *node) holds(user map[string]any, e *evaluation) bool {
	switch n.operator {
	case opNot, opTruthy:
		return n.isOperandTruthy(user, e) == (n.operator == opTruthy)
	case opEqual, opNotEqual:
		return isEqual(n.operand(0, user, e), n.operand(1, user, e)) == (n.operator == opEqual)
	case opIdentical, opNotIdentical:
		return isIdentical(n.operand(0, user, e), n.operand(1, user, e)) == (n.operator == opIdentical)
	case opLess, opAtMost:
		return n.isChain(less, n.operator == opAtMost, user, e)
	case opGreater, opAtLeast:
		return n.isChain(greater, n.operator == opAtLeast, user, e)
	case opIn:
		return e.isIn(n.operand(0, user, e), n.operand(1, user, e))
	case opInSet:
		return n.set.has(n.operand(0, user, e))
	}
	return n.evaluate(user, e).isTruthy()
}

func (n *node) operand(index int, user map[string]any, e *evaluation) value {
	return n.operands[index].evaluate(user, e)
}

// given returns the operands as they are written: as a list, or the bare one.
func (n *node) given(user map[string]any, e *evaluation) value {
	if n.isBare {
		return n.operand(0, user, e)
	}
	items := make([]value, len(n.operands))
	for i := range items {
		items[i] = n.operand(i, user, e)
	}
	return list(items)
}

var null = constant(value{})

func (n *node) branch(user map[string]any, e *evaluation) *node {
	rest := n.operands
	for ; len(rest) >= 2; rest = rest[2:] {
		if rest[0].holds(user, e) {
			return &rest[1]
		}
	}
	if len(rest) == 0 {
		return &null
	}
	return &rest[0]
}

// junction returns the first operand that decides, or else the last one.
func (n *node) junction(user map[string]any, e *evaluation) (result value) {
	for i := range n.operands {
		if result = n.operand(i, user, e); result.isTruthy() == (n.operator == opOr) {
			break
		}
	}
	return result
}

func (n *node) isOperandTruthy(user map[string]any, e *evaluation) bool {
	operand := n.operand(0, user, e)
	if n.isBare && operand.kind == kindList {
		operand = e.item(operand, 0)
	}
	return operand.isTruthy()
}

// isChain evaluates all operands, because a later one may fail the rule.
func (n *node) isChain(direction ordering, orEqual bool, user map[string]any, e *evaluation) bool {
	holds, previous := true, n.operand(0, user, e)
	for i := 1; i < len(n.operands); i++ {
		next := n.operand(i, user, e)
		holds = holds && (order(previous, next) == direction || orEqual && isEqual(previous, next))
		previous = next
	}
	return holds
}

func (n *node) hasAffix(user map[string]any, e *evaluation) value {
	switch whole, part := n.operand(0, user, e), n.operand(1, user, e); {
	case whole.kind != kindText || part.kind != kindText:
		return value{}
	case n.operator == opStartsWith:
		return boolean(strings.HasPrefix(whole.text(), part.text()))
	default:
		return boolean(strings.HasSuffix(whole.text(), part.text()))
	}
}
