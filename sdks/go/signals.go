// Counts the good and bad events of the application, for its reports.

package guardian

import "sync/atomic"

const (
	maxSignals = 8

	httpSignal  = "http"
	slowSignal  = "http_slow"
	jobSignal   = "job"
	flagsSignal = "flags"
	logsSignal  = "logs"
)

// Observe counts one event of a signal. A rollout aborts if its candidate raises the share of events that are not ok.
// Observe takes no lock and does no I/O.
//
// A name has up to 63 lower-case letters, digits and "._-", and begins with a letter. Other names, and those after the
// eighth, are dropped with one warning. The signals "job" and "flags" are not among these eight. After a call of
// [Client.LogHandler], the name "logs" is dropped too.
func (c *Client) Observe(name string, ok bool) {
	if name == flagsSignal {
		c.signals.flags.count(ok)
		return
	}
	switch counter := c.signals.counter(name); {
	case counter == nil:
		if !c.signals.warned.Swap(true) {
			c.settings.log().Warn("guardian: dropped a signal with an invalid or reserved name, or a ninth one", "name", c.mask.apply(name))
		}
	case ok:
		counter.good.Add(1)
	default:
		counter.bad.Add(1)
	}
}

type signals struct {
	slots  [maxSignals]atomic.Pointer[signalCounter]
	job    signalCounter
	flags  stripedCounter
	warned atomic.Bool

	countsLogs   atomic.Bool
	loggedErrors atomic.Uint64
}

// A signalCounter has no total, so that no report can see more bad events than events.
type signalCounter struct {
	name      string
	good, bad atomic.Uint64
}

type signalCounts struct {
	Total uint64 `json:"total"`
	Bad   uint64 `json:"bad"`
}

func (s *signals) counter(name string) *signalCounter {
	switch name {
	case jobSignal:
		return &s.job
	case logsSignal:
		if s.countsLogs.Load() {
			return nil
		}
	}
	for i := range s.slots {
		slot := &s.slots[i]
		if slot.Load() == nil {
			if !labelName.MatchString(name) {
				return nil
			}
			slot.CompareAndSwap(nil, &signalCounter{name: name})
		}
		if counter := slot.Load(); counter.name == name {
			return counter
		}
	}
	return nil
}

// read returns the signals of a report, and a number that grows with each event. The passing of time is no event.
func (s *signals) read(reading *measures) (counts map[string]signalCounts, events uint64) {
	counts = map[string]signalCounts{}
	for i := range s.slots {
		if counter := s.slots[i].Load(); counter != nil {
			counter.addTo(counts, counter.name)
		}
	}
	_, wasLogsObserved := counts[logsSignal]
	hasRoomForLogs := len(counts) < maxSignals || wasLogsObserved
	s.job.addTo(counts, jobSignal)
	if flags := s.flags.read(); flags.Total > 0 {
		counts[flagsSignal] = flags
	}
	for _, signal := range counts {
		events += signal.Total
	}

	if s.countsLogs.Load() && hasRoomForLogs {
		// The seconds give an idle process good events too.
		bad, good := s.loggedErrors.Load(), uint64(reading.UptimeMS/1000)
		if reading.Work != nil {
			good += reading.Work.Finished
		}
		counts[logsSignal] = signalCounts{Total: good + bad, Bad: bad}
		events += bad
	}
	return counts, events
}

func (c *signalCounter) addTo(counts map[string]signalCounts, name string) {
	bad := c.bad.Load()
	if total := c.good.Load() + bad; total > 0 {
		counts[name] = signalCounts{Total: total, Bad: bad}
	}
}
