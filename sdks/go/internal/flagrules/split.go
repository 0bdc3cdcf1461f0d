// The operator fractional: the hash of a subject, scaled to the sum of the weights, chooses a bucket.

package flagrules

import "math"

// maxWeight bounds one weight, and the sum of all.
const maxWeight = math.MaxInt32

// A split has what is known of a fractional before its evaluation.
type split struct {
	// afterFlagKey has hashed the start of the default subject, which is the list of the flag's and the user's key.
	afterFlagKey hasher
	hasSubject   bool     // the first operand is not written as a bucket
	buckets      []bucket // nil unless all are constant
	total        uint64
}

type bucket struct {
	result value
	weight uint64 // above maxWeight if the bucket is malformed
}

var malformedBucket = bucket{weight: maxWeight + 1}

func newSplit(flagKey string, operands []node) *split {
	s := &split{hasSubject: operands[0].operator != opList && operands[0].constant.kind != kindList}
	s.afterFlagKey.writeHead(cborArray, 2)
	s.afterFlagKey.writeText(flagKey)
	if s.hasSubject {
		operands = operands[1:]
	}

	var e evaluation
	for _, operand := range operands {
		if operand.operator != opConstant {
			s.buckets = nil
			break
		}
		s.buckets = append(s.buckets, e.readBucket(operand.constant))
	}
	s.total = totalOf(s.buckets)
	return s
}

// fractional returns null without a subject, if a bucket is malformed, and if all weights are zero.
func (n *node) fractional(user map[string]any, e *evaluation) value {
	s := n.split
	if !s.hasSubject && s.buckets != nil {
		return s.chooseForUser(s.buckets, s.total, e)
	}

	calculated, operands := make([]bucket, 0, 4), n.operands // on the stack
	subject := value{kind: kindList}
	if s.hasSubject {
		// An operation that gives a list is the first bucket.
		if subject, operands = n.operand(0, user, e), operands[1:]; subject.kind == kindList {
			calculated = append(calculated, e.readBucket(subject))
		}
	}
	buckets, total := s.buckets, s.total
	if buckets == nil || len(calculated) > 0 {
		for i := range operands {
			calculated = append(calculated, operands[i].bucket(user, e))
		}
		buckets, total = calculated, totalOf(calculated)
	}

	switch subject.kind {
	case kindNull:
		return value{}
	case kindList:
		return s.chooseForUser(buckets, total, e)
	}
	var h hasher
	h.writeValue(subject, 0, e)
	return choose(buckets, total, h.sum())
}

func (s *split) chooseForUser(buckets []bucket, total uint64, e *evaluation) value {
	user := e.readTargetingKey().text()
	if user == "" {
		return value{}
	}
	h := s.afterFlagKey
	h.writeText(user)
	return choose(buckets, total, h.sum())
}

func choose(buckets []bucket, total uint64, hash uint32) value {
	if total > maxWeight {
		return value{}
	}
	position := uint64(hash) * total >> 32
	for i := range buckets {
		if position < buckets[i].weight {
			return buckets[i].result
		}
		position -= buckets[i].weight
	}
	return value{}
}

func totalOf(buckets []bucket) (total uint64) {
	for i := range buckets {
		total += buckets[i].weight
	}
	return total
}

// bucket makes no list for the usual form with a calculated weight.
func (n *node) bucket(user map[string]any, e *evaluation) bucket {
	if n.operator == opList && len(n.operands) == 2 {
		return newBucket(n.operand(0, user, e), n.operand(1, user, e))
	}
	return e.readBucket(n.evaluate(user, e))
}

func (e *evaluation) readBucket(v value) bucket {
	if v.kind != kindList || v.size() == 0 {
		return malformedBucket
	}
	return newBucket(e.item(v, 0), e.item(v, 1))
}

func newBucket(result, weight value) bucket {
	switch {
	case result.kind == kindList || result.kind == kindObject:
		return malformedBucket
	case weight.kind == kindNull:
		return bucket{result, 1}
	case weight.kind != kindNumber || !isWhole(weight.number) || weight.number > maxWeight:
		return malformedBucket
	}
	// A weight that is calculated from the time is negative before its rollout begins.
	return bucket{result, uint64(max(weight.number, 0))}
}
