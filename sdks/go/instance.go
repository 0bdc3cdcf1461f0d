// The identity under which a client reports.

package guardian

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

const maxSlots = 4096

var (
	notInID = regexp.MustCompile(`[^A-Za-z0-9._:@-]`)
	// slotless counts the clients of this process that have got no slot.
	slotless atomic.Int64
)

type instance struct {
	id, bootID string
	header     string    // the value of Guardian-Instance
	slot       io.Closer // may be nil
}

func newInstance(s *settings) *instance {
	host, _ := os.Hostname()
	host = cmp.Or(strings.TrimLeft(notInID.ReplaceAllString(host, "-"), "._:@-"), "localhost")
	// The lengths keep the id within 128 characters.
	service := fmt.Sprintf("%.48s", notInID.ReplaceAllString(cmp.Or(s.labels["service"], "go"), "-"))
	name, slot := takeSlot(service)
	i := &instance{id: fmt.Sprintf("%.64s:%s:%s", host, service, name), bootID: rand.Text(), slot: slot}
	i.header = strconv.Quote(i.id)
	for _, label := range slices.Sorted(maps.Keys(s.labels)) {
		i.header += fmt.Sprintf(";%s=%q", label, s.labels[label])
	}
	return i
}

func (i *instance) release() {
	if i.slot != nil {
		i.slot.Close()
	}
}

func takeSlot(service string) (string, io.Closer) {
	for number := range maxSlots {
		if slot, err := lockSlot(fmt.Sprintf("guardian-sdk-%s-%d", service, number)); err == nil {
			return strconv.Itoa(number), slot
		}
	}
	if count := slotless.Add(1); count > 1 {
		return fmt.Sprintf("p%d-%d", os.Getpid(), count), nil
	}
	return fmt.Sprintf("p%d", os.Getpid()), nil
}
