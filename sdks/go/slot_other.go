//go:build !(linux || darwin || freebsd || netbsd || openbsd)

package guardian

import (
	"errors"
	"io"
)

// lockSlot fails, so the instance is named after its process.
func lockSlot(string) (io.Closer, error) { return nil, errors.ErrUnsupported }
