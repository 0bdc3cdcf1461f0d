package guardian

import (
	"io"
	"net"
)

// lockSlot holds a name until the process ends. An abstract socket needs no writable disk.
func lockSlot(name string) (io.Closer, error) { return net.Listen("unix", "@"+name) }
