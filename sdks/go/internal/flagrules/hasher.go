// Hashes a value without a buffer: its deterministic CBOR (RFC 8949 section 4.2.1) with whole numbers as integers goes
// through the 32-bit MurmurHash3 with the seed 0. Any change here moves users between variants.

package flagrules

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"strings"
)

// The first bytes of CBOR's items.
const (
	cborUnsigned = 0x00
	cborNegative = 0x20
	cborText     = 0x60
	cborArray    = 0x80
	cborMap      = 0xa0
	cborFalse    = 0xf4
	cborNull     = 0xf6
	cborHalf     = 0xf9
	cborSingle   = 0xfa
	cborDouble   = 0xfb
)

// maxDepth ends the walk through a context that contains itself. It is above all that the server accepts.
const maxDepth = 64

type hasher struct {
	state   uint32
	pending uint32 // the bytes of an incomplete word
	length  uint32
}

func (h *hasher) writeValue(v value, depth int, e *evaluation) {
	if depth > maxDepth {
		e.fail(WrongAttribute)
	}
	if e.failure.Failed() {
		return
	}
	switch v.kind {
	case kindNull:
		h.writeByte(cborNull)
	case kindBool:
		h.writeByte(cborFalse + byte(v.number))
	case kindNumber:
		h.writeNumber(v.number)
	case kindText:
		h.writeText(v.text())
	case kindList:
		h.writeHead(cborArray, uint64(v.size()))
		for i := range v.size() {
			h.writeValue(e.item(v, i), depth+1, e)
		}
	case kindObject:
		names := v.names()
		slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
		h.writeHead(cborMap, uint64(len(names)))
		for _, name := range names {
			h.writeText(name)
			h.writeValue(e.member(v, name), depth+1, e)
		}
	}
}

// isWhole reports whether n is an integer of CBOR that an int64 or a uint64 holds.
func isWhole(n float64) bool { return n == math.Trunc(n) && n >= -(1<<63) && n < 1<<64 }

func (h *hasher) writeNumber(n float64) {
	if isWhole(n) && n >= 0 {
		h.writeHead(cborUnsigned, uint64(n))
	} else if isWhole(n) {
		h.writeHead(cborNegative, uint64(-n)-1)
	} else if half, ok := halfPrecision(n); ok {
		h.writeItem(cborHalf, half, 2)
	} else if float64(float32(n)) == n {
		h.writeItem(cborSingle, uint64(math.Float32bits(float32(n))), 4)
	} else {
		h.writeItem(cborDouble, math.Float64bits(n), 8)
	}
}

// halfPrecision returns the bits of the 16-bit float with exactly this value, if there is one.
func halfPrecision(n float64) (uint64, bool) {
	sign := math.Float64bits(n) >> 63 << 15
	// Every finite one is a multiple of 2^-24 with at most 11 significant bits.
	switch scaled := math.Abs(n) * (1 << 24); {
	case math.IsNaN(n):
		return 0x7e00, true
	case math.IsInf(n, 0):
		return sign | 0x7c00, true
	case isWhole(scaled) && scaled < 1<<40:
		units := uint64(scaled)
		shift := max(bits.Len64(units)-11, 0)
		return sign | (uint64(shift)<<10 + units>>shift), bits.TrailingZeros64(units) >= shift
	}
	return 0, false
}

func (h *hasher) writeHead(major byte, argument uint64) {
	switch {
	case argument < 24:
		h.writeByte(major | byte(argument))
	case argument <= math.MaxUint8:
		h.writeItem(major|24, argument, 1)
	case argument <= math.MaxUint16:
		h.writeItem(major|25, argument, 2)
	case argument <= math.MaxUint32:
		h.writeItem(major|26, argument, 4)
	default:
		h.writeItem(major|27, argument, 8)
	}
}

func (h *hasher) writeItem(first byte, argument uint64, bytes int) {
	h.writeByte(first)
	for i := bytes - 1; i >= 0; i-- {
		h.writeByte(byte(argument >> (8 * i)))
	}
}

func (h *hasher) writeText(s string) {
	h.writeHead(cborText, uint64(len(s)))
	state, pending, shift := h.state, uint64(h.pending), h.length%4*8
	h.length += uint32(len(s))
	for ; len(s) >= 4; s = s[4:] {
		pending |= uint64(uint32(s[0])|uint32(s[1])<<8|uint32(s[2])<<16|uint32(s[3])<<24) << shift
		state, pending = mix(state, uint32(pending)), pending>>32
	}
	for i := range len(s) {
		pending |= uint64(s[i]) << (shift % 64)
		shift += 8
	}
	if shift >= 32 {
		state, pending = mix(state, uint32(pending)), pending>>32
	}
	h.state, h.pending = state, uint32(pending)
}

func (h *hasher) writeByte(b byte) {
	h.pending |= uint32(b) << (h.length % 4 * 8)
	if h.length++; h.length%4 == 0 {
		h.state, h.pending = mix(h.state, h.pending), 0
	}
}

func (h *hasher) sum() uint32 {
	hash := h.state ^ scramble(h.pending) ^ h.length
	hash = (hash ^ hash>>16) * 0x85ebca6b
	hash = (hash ^ hash>>13) * 0xc2b2ae35
	return hash ^ hash>>16
}

func mix(state, word uint32) uint32 {
	return bits.RotateLeft32(state^scramble(word), 13)*5 + 0xe6546b64
}

func scramble(word uint32) uint32 { return bits.RotateLeft32(word*0xcc9e2d51, 15) * 0x1b873593 }
