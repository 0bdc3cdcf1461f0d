// The operators that read the context: var, missing and missing_some.

package flagrules

import (
	"maps"
	"strings"
)

const (
	targetingKey = "targetingKey"
	// properties is the member that an evaluation adds to the context. It hides one of the application.
	properties = "$flagd"
)

// A lookup is the parsed argument of var: a path, or a list of a path and a default.
type lookup struct {
	given    value
	steps    []step // none for the whole context
	fallback value
}

type step struct {
	name  string
	index int // negative if the name is none
}

func (e *evaluation) parseLookup(given value) lookup {
	l, path := lookup{given: given}, ""
	if given.kind != kindList {
		path = e.toText(given)
	} else if given.size() > 0 {
		first := e.item(given, 0)
		if path = first.text(); first.kind != kindText {
			e.fail(WrongOperand)
		}
		if given.size() == 2 {
			l.fallback = e.item(given, 1)
		}
	}

	for name := range strings.SplitSeq(path, ".") {
		if n, ok := parseNumber(name); ok {
			l.steps = append(l.steps, step{name, toIndex(n)})
		} else if name != "" {
			l.steps = append(l.steps, step{name, -1})
		}
	}
	return l
}

func (e *evaluation) parseLookups(paths value) []lookup {
	if paths.kind != kindList {
		return nil
	}
	lookups := make([]lookup, paths.size())
	for i := range lookups {
		lookups[i] = e.parseLookup(e.item(paths, i))
	}
	return lookups
}

// lookups parses a constant list of paths. It returns nil if that must wait for the evaluation.
func (c *compiler) lookups(paths node) []lookup {
	var e evaluation
	lookups := e.parseLookups(paths.constant)
	if paths.operator != opConstant || lookups == nil || e.failure.Failed() {
		c.readsClock = true
		return nil
	}
	for _, l := range lookups {
		c.readsClock = c.readsClock || l.mayReadClock()
	}
	return lookups
}

func (l *lookup) mayReadClock() bool {
	return len(l.steps) == 0 || l.steps[0].name == properties && (len(l.steps) == 1 || l.steps[1].name == "timestamp")
}

// variable prepares a var whose path is constant. Its default may still be calculated.
func (c *compiler) variable(n node) node {
	if len(n.operands) == 0 || len(n.operands) > 2 || n.operands[0].operator != opConstant || n.operands[0].constant.kind != kindText {
		c.readsClock = true
		return n
	}
	n.lookups = c.lookups(constant(list([]value{n.operands[0].constant})))
	l := &n.lookups[0]
	switch {
	case len(n.operands) == 2 && n.operands[1].operator != opConstant:
		return n
	case len(n.operands) == 2:
		l.fallback = n.operands[1].constant
	case len(l.steps) == 1 && l.steps[0].name == targetingKey:
		return node{operator: opTargetingKey}
	case len(l.steps) == 1 && l.steps[0].name != properties:
		return node{operator: opAttribute, name: l.steps[0].name}
	}
	return node{operator: opLookup, lookups: n.lookups}
}

func (l *lookup) find(user map[string]any, e *evaluation) value {
	if l.given.kind == kindNull {
		return value{}
	}
	found, rest := l.start(user, e)
	for _, step := range rest {
		if found.kind == kindList {
			found = e.item(found, step.index)
		} else {
			found = e.member(found, step.name)
		}
	}
	if found.kind == kindNull {
		return l.fallback
	}
	return found
}

// start follows the first steps. It makes the properties into an object only for a rule that reads them as one.
func (l *lookup) start(user map[string]any, e *evaluation) (found value, rest []step) {
	switch steps := l.steps; {
	case len(steps) == 0:
		whole := make(map[string]any, len(user)+1)
		maps.Copy(whole, user)
		whole[properties] = e.properties()
		return valueOf(whole), nil
	case steps[0].name == targetingKey:
		return e.readTargetingKey(), steps[1:]
	case steps[0].name != properties:
		return e.read(user[steps[0].name]), steps[1:]
	case len(steps) == 1:
		return valueOf(e.properties()), nil
	case steps[1].name == "flagKey":
		return e.flagKey, steps[2:]
	case steps[1].name == "timestamp":
		return number(float64(e.unixSeconds)), steps[2:]
	}
	return value{}, nil
}

func (e *evaluation) properties() map[string]any {
	return map[string]any{"flagKey": e.flagKey.data, "timestamp": e.unixSeconds}
}

func (n *node) variable(user map[string]any, e *evaluation) value {
	if n.lookups == nil {
		l := e.parseLookup(n.given(user, e))
		return l.find(user, e)
	}
	fallback := n.operand(1, user, e)
	if found := n.lookups[0].find(user, e); found.kind != kindNull {
		return found
	}
	return fallback
}

func (n *node) missing(user map[string]any, e *evaluation) value {
	lookups := n.lookups
	if lookups == nil {
		paths := n.given(user, e)
		if paths.kind == kindText {
			paths = list([]value{paths})
		} else if paths.kind != kindList {
			return e.fail(WrongOperand)
		}
		lookups = e.parseLookups(paths)
	}
	return list(missingAmong(lookups, user, e))
}

func (n *node) missingSome(user map[string]any, e *evaluation) value {
	needed, lookups := truncate(e.toNumber(n.operand(0, user, e))), n.lookups
	if lookups == nil {
		lookups = e.parseLookups(n.operand(1, user, e))
	}
	if missing := missingAmong(lookups, user, e); int64(len(lookups)-len(missing)) < needed {
		return list(missing)
	}
	return list(nil)
}

func missingAmong(lookups []lookup, user map[string]any, e *evaluation) (paths []value) {
	for i := range lookups {
		if lookups[i].find(user, e).kind == kindNull {
			paths = append(paths, lookups[i].given)
		}
	}
	return paths
}
