// Lets a deferred Close see a panic. Recovering would reveal the panic's value, but change how the process dies.

package guardian

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
)

// A panicTrace is what the stack says about a panic that is under way.
type panicTrace struct {
	function string
	place    string // file and line
	// inMain is false on other goroutines than the first. Servers and pools often recover the panics of those.
	inMain bool
}

// tracePanic returns nil unless a panic has called the deferred function from which it is called.
func tracePanic() *panicTrace {
	frames := callStack()
	start := slices.IndexFunc(frames, func(frame runtime.Frame) bool { return frame.Function == "runtime.gopanic" })
	if start < 0 {
		return nil
	}

	frames = frames[start:]
	origin := frames[max(0, slices.IndexFunc(frames, isApplication))]
	return &panicTrace{
		function: origin.Function,
		place:    fmt.Sprintf("%s:%d", path.Base(origin.File), origin.Line),
		inMain:   slices.ContainsFunc(frames, func(frame runtime.Frame) bool { return frame.Function == "runtime.main" }),
	}
}

// isApplication is false for the packages that panic on behalf of their caller.
func isApplication(frame runtime.Frame) bool {
	return !hasAnyPrefix(frame.Function, "runtime.", "internal/", "log.")
}

func callStack() []runtime.Frame {
	const maxFrames = 1024
	callers := make([]uintptr, maxFrames)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	var stack []runtime.Frame
	for {
		frame, more := frames.Next()
		stack = append(stack, frame)
		if !more {
			return stack
		}
	}
}

func hasAnyPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}
