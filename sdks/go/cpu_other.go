//go:build !unix

package guardian

import "time"

// cpuTime is unknown, so reports leave it out.
func cpuTime() (used time.Duration, known bool) { return 0, false }
