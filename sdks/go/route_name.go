// What is known about a call's route, and the forms of names.

package guardian

import (
	"hash/fnv"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	allRequests     = "*"
	probePrefix     = "probe "
	grpcPrefix      = "gRPC "
	jobRoute        = "job"
	maxNameBytes    = 160
	maxVariantBytes = 64
	maxSegmentBytes = 20
)

type callOrigin uint8

const (
	originHTTP callOrigin = iota
	originProbe
	originGRPC
	originJob
)

type routeCall struct {
	origin   callOrigin
	isEarned bool   // whether the status of a gRPC call shows that its method exists
	method   string // of HTTP
	target   string // the path, or the name of a job
	pattern  string // empty unless a router has matched the request
	variants *variantSet
	time     workTime
}

func hasRoutes(method string) bool {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions:
		return true
	}
	return false
}

// withoutMethod removes the method that a pattern of [http.ServeMux] may have.
func withoutMethod(pattern string) string {
	if end := strings.IndexAny(pattern, " \t/"); end >= 0 && pattern[end] != '/' {
		return strings.TrimLeft(pattern[end:], " \t")
	}
	return pattern
}

// isSubtree recognises the patterns under which ServeMux and chi mount another router.
func isSubtree(pattern string) bool {
	return strings.HasSuffix(pattern, "/") || strings.HasSuffix(pattern, "/*")
}

func matchesEveryPath(pattern string) bool {
	path := withoutMethod(pattern)
	return path == "/" || path == "/*"
}

// appendSegments appends the name of a request for which no router gives a pattern.
func appendSegments(name []byte, method, path string) []byte {
	name = append(append(name, method...), " /"...)
	if path == "" || path == "/" {
		return name
	}
	first, rest, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	name = append(name, publicSegment(first)...)
	if second, _, _ := strings.Cut(rest, "/"); second != "" {
		name = append(append(name, '/'), publicSegment(second)...)
	}
	return name
}

func publicSegment(segment string) string {
	if segment == "" || len(segment) > maxSegmentBytes {
		return "{}"
	}
	for i := range len(segment) {
		if c := segment[i]; (c < 'a' || c > 'z') && c != '.' && c != '-' {
			return "{}"
		}
	}
	return segment
}

// printable returns a copy, which keeps no request alive.
func printable(text string, maxBytes int) string {
	var line strings.Builder
	for _, character := range text {
		if unicode.IsControl(character) {
			character = ' '
		}
		if line.Len()+utf8.RuneLen(character) > maxBytes {
			break
		}
		line.WriteRune(character)
	}
	return line.String()
}

// hashRequest is the 64-bit FNV-1a. Unlike hash/maphash it is the same in the next process, and unlike hash/fnv it
// needs no copy of the path.
func hashRequest(method, path string) uint64 {
	hash := uint64(14695981039346656037)
	for _, text := range [...]string{method, path} {
		for i := range len(text) {
			hash = (hash ^ uint64(text[i])) * 1099511628211
		}
	}
	return hash
}

// number is that by which a node asks for the entry.
func (k tallyKey) number() uint32 {
	hash := fnv.New32a()
	hash.Write([]byte(k.Name))
	if k.Flag != "" {
		hash.Write([]byte("\n" + k.Flag + "\n" + k.Variant))
	}
	return hash.Sum32()
}
