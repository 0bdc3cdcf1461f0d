// Decides whether a report may wait, so that the reports of a large fleet do not slow down the delivery of a change.

package guardian

import (
	"math/rand/v2"
	"reflect"
	"strconv"
	"time"
)

const maxReportWithinMS = 10_000

// A reportDelay is guarded by the client's lock.
type reportDelay struct {
	within          time.Duration // what the newest state allows
	urgentRevision  uint64        // of the newest state that allowed no wait
	delayedRevision uint64        // of the newest state that allowed one
	hasNewStream    bool          // since the last report began
	accepted        *report       // the last report; nil if it has failed
	share           float64       // the part of within that the next report waits
}

func (d *reportDelay) noteState(s *state, lastPart *eventData) {
	ms, err := strconv.ParseUint(string(lastPart.ReportWithinMS), 10, 64)
	if err != nil || ms == 0 || len(s.candidates) > 0 {
		d.within, d.urgentRevision = 0, s.revision
		return
	}
	d.within, d.delayedRevision = time.Duration(min(ms, maxReportWithinMS))*time.Millisecond, s.revision
}

func (d *reportDelay) beginReport() {
	d.accepted, d.hasNewStream = nil, false
	d.share = 0.1 + 0.8*rand.Float64()
}

// allowedFor returns how long a report may wait, which is zero unless its only news is a higher revision.
func (d *reportDelay) allowedFor(next *report) time.Duration {
	last := d.accepted
	if last == nil || d.hasNewStream || last.Revision < d.urgentRevision || next.Revision <= last.Revision {
		return 0
	}
	isQuiet := next.Health.State == "ok" && len(next.Rejected)+len(next.Changes)+len(next.Pending) == 0
	if !isQuiet || !reflect.DeepEqual(withoutProgress(*next), withoutProgress(*last)) {
		return 0
	}
	return time.Duration(d.share * float64(d.within))
}

// withholds reports whether the report of an applied state is still waiting.
func (d *reportDelay) withholds(applied uint64) bool {
	return d.accepted != nil && d.accepted.Revision < min(applied, d.delayedRevision)
}

func withoutProgress(r report) report {
	r.Revision, r.Measures, r.Signals = 0, nil, nil
	r.Routes, r.Used, r.UsesMore = nil, nil, false
	return r
}
