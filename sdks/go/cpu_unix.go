//go:build unix

package guardian

import (
	"syscall"
	"time"
)

// cpuTime returns the user and system time of the process.
func cpuTime() (used time.Duration, known bool) {
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()), err == nil
}
