// Restarts the client's goroutines after a panic, which would otherwise end the process. The application's logger runs
// on them, so a bug of the SDK is not the only possible cause.

package guardian

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// A routine names the job of a goroutine.
type routine string

const (
	streamRoutine   routine = "stream"
	workerRoutine   routine = "worker"
	reporterRoutine routine = "reporter"
	healthRoutine   routine = "health"
	recoveryRoutine routine = "recovery"
)

// supervise starts run, and repeats it until it returns normally or the client is closed. A routine removes its own
// entry from the faults when it works again.
func (c *Client) supervise(name routine, run func()) {
	c.goroutines.Go(func() {
		for failures := 0; !c.attempt(name, run); failures++ {
			select {
			case <-time.After(retryPause(failures, nil)):
			case <-c.ctx.Done():
				return
			}
		}
	})
}

// attempt reports whether run has returned. Otherwise the status and the log get the cause.
func (c *Client) attempt(name routine, run func()) bool {
	cause := guard(func() error { run(); return nil })
	if cause == nil {
		return true
	}

	fault := fmt.Errorf("guardian: the %s goroutine has failed: %s", name, oneLine(c.mask.apply(cause.Error())))
	var previous error
	c.update(func() { previous, c.faults[name] = c.faults[name], fault })
	if previous == nil || previous.Error() != fault.Error() {
		_ = guard(func() error { c.logOwnError(fault.Error()); return nil }) // The logger may be the cause.
	}
	return false
}

func (c *Client) faultLocked() error {
	return cmp.Or(c.faults[workerRoutine], c.faults[streamRoutine], c.faults[reporterRoutine],
		c.faults[healthRoutine], c.faults[recoveryRoutine])
}

// guard waits for f, and turns a panic or [runtime.Goexit] into an error.
func guard(f func() error) error {
	_, err := callGuarded(context.Background(), f)
	return err
}
