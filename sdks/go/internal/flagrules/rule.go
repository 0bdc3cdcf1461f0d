// Compiles a rule to nodes, and prepares all that does not depend on the context.

package flagrules

import "slices"

type operator uint8

const (
	opUnknown operator = iota
	opConstant
	opList
	opIf
	opAnd
	opOr

	opVar
	opMissing
	opMissingSome
	opFractional
	opCat
	opSubstr
	opMerge
	opSemVer
	opNot
	opTruthy

	opEqual
	opNotEqual
	opIdentical
	opNotIdentical
	opIn
	opStartsWith
	opEndsWith

	opLess
	opAtMost
	opGreater
	opAtLeast

	opAdd
	opSubtract
	opMultiply
	opDivide
	opRemainder
	opMin
	opMax

	// These are forms of the operators above, for constant operands.
	opAttribute    // var with a plain name
	opTargetingKey // var with that name
	opLookup       // var with any other path
	opInSet
)

// operators has the least number of operands too. Those that a fake leaves out are null.
var operators = map[string]struct {
	operator    operator
	minOperands int
}{
	"if": {opIf, 0}, "and": {opAnd, 0}, "or": {opOr, 0}, "!": {opNot, 1}, "!!": {opTruthy, 1},
	"var": {opVar, 0}, "missing": {opMissing, 0}, "missing_some": {opMissingSome, 2},
	"==": {opEqual, 2}, "!=": {opNotEqual, 2}, "===": {opIdentical, 2}, "!==": {opNotIdentical, 2},
	"<": {opLess, 2}, "<=": {opAtMost, 2}, ">": {opGreater, 2}, ">=": {opAtLeast, 2},
	"in": {opIn, 2}, "starts_with": {opStartsWith, 2}, "ends_with": {opEndsWith, 2}, "sem_ver": {opSemVer, 3},
	"+": {opAdd, 1}, "-": {opSubtract, 1}, "*": {opMultiply, 1}, "/": {opDivide, 1}, "%": {opRemainder, 1},
	"min": {opMin, 1}, "max": {opMax, 1},
	"cat": {opCat, 1}, "substr": {opSubstr, 2}, "merge": {opMerge, 0}, "fractional": {opFractional, 1},
}

type node struct {
	operator operator
	// isBare means that the only operand is written without an array. If it gives one, its items are the operands.
	isBare   bool
	operands []node
	constant value
	name     string // for opAttribute

	lookups []lookup // nil if the paths are calculated
	set     *set
	split   *split
	version *version // the last operand of sem_ver, if it is a constant version
}

type compiler struct {
	flagKey    string
	readsClock bool
}

func constant(v value) node { return node{operator: opConstant, constant: v} }

func (c *compiler) compile(source any) node {
	switch source := source.(type) {
	case []any:
		return c.list(source)
	case map[string]any:
		for name, given := range source {
			if len(source) == 1 {
				return c.operation(name, given)
			}
		}
		return node{operator: opUnknown}
	}
	return constant(valueOf(source))
}

func (c *compiler) list(sources []any) node {
	if isConstant(sources) {
		return constant(valueOf(sources))
	}
	return node{operator: opList, operands: c.each(sources)}
}

func isConstant(source any) bool {
	switch source := source.(type) {
	case []any:
		return !slices.ContainsFunc(source, func(item any) bool { return !isConstant(item) })
	case map[string]any:
		return false
	}
	return true
}

func (c *compiler) each(sources []any) []node {
	nodes := make([]node, len(sources))
	for i, source := range sources {
		nodes[i] = c.compile(source)
	}
	return nodes
}

func (c *compiler) operation(name string, given any) node {
	sources, isList := given.([]any)
	if !isList {
		sources = []any{given}
	}
	syntax := operators[name]
	n := node{operator: syntax.operator, isBare: !isList, operands: c.each(sources)}
	for len(n.operands) < syntax.minOperands {
		n.operands = append(n.operands, constant(value{}))
	}

	switch n.operator {
	case opIf:
		return withoutFixedBranches(n)
	case opVar:
		return c.variable(n)
	case opMissing:
		if isConstant(sources) {
			n.lookups = c.lookups(c.list(sources))
		} else {
			c.readsClock = true
		}
	case opMissingSome:
		n.lookups = c.lookups(n.operands[1])
	case opFractional:
		n.split = newSplit(c.flagKey, n.operands)
	case opSemVer:
		if last, ok := parseVersion(n.operands[2].constant); ok && n.operands[2].operator == opConstant {
			n.version = &last
		}
	case opIn:
		if n.set = newSet(n.operands[1]); n.set != nil {
			n.operator, n.operands = opInSet, []node{n.operands[0]}
		}
	}
	return n
}

// withoutFixedBranches takes the marks of kills and segments out of an "if".
func withoutFixedBranches(n node) node {
	for len(n.operands) >= 2 && n.operands[0].operator == opConstant {
		if n.operands[0].constant.isTruthy() {
			return n.operands[1]
		}
		n.operands = n.operands[2:]
	}
	return n
}
