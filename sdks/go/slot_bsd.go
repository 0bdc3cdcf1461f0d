//go:build darwin || freebsd || netbsd || openbsd

package guardian

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// lockSlot holds a name until the process ends.
func lockSlot(name string) (io.Closer, error) {
	const flags = os.O_CREATE | syscall.O_EXLOCK | syscall.O_NONBLOCK | syscall.O_NOFOLLOW
	return os.OpenFile(filepath.Join(os.TempDir(), name+".lock"), flags, 0o644)
}
