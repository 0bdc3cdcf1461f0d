// Counts the requests and jobs of the application. The cluster judges the counters.

package guardian

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// durationBoundsMS has the inclusive upper bound of each bucket but the last. The protocol fixes them.
var durationBoundsMS = [...]int64{
	5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1000, 1500, 2000, 3000, 5000, 7000,
	10_000, 15_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000,
}

// Job runs one job of a worker, and returns its error. A rollout stops if its candidate makes jobs fail, hang or take
// much longer. An error or a panic is a failure, and a bad event of the signal "job". Job does not recover a panic.
//
// All such jobs are one route. [Client.NamedJob] tells them apart.
func (c *Client) Job(run func() error) error {
	return c.runJob(&routeCall{origin: originJob}, run)
}

// NamedJob is like [Client.Job], but jobs of one name are a route of their own, so a rollout also stops if only they
// fail. The name appears in reports, and must contain no data. Evaluate flags with the context that run gets, which is
// derived from ctx, so that each variant is judged too.
func (c *Client) NamedJob(ctx context.Context, name string, run func(context.Context) error) error {
	ctx, variants := c.routes.collectVariants(ctx)
	return c.runJob(&routeCall{origin: originJob, target: name, variants: variants}, func() error { return run(ctx) })
}

func (c *Client) runJob(call *routeCall, run func() error) error {
	c.warnIfClosed()
	var job task
	c.meter.begin(&job)
	status := http.StatusInternalServerError
	defer func() {
		c.meter.end(&job, status)
		c.Observe(jobSignal, status == http.StatusOK)
		c.routes.count(call, status, &job)
	}()

	err := run()
	if err == nil {
		status = http.StatusOK
	}
	return err
}

type measures struct {
	UptimeMS int64       `json:"uptime_ms"`
	CPUMS    *int64      `json:"cpu_ms,omitempty"`
	Work     *workCounts `json:"work,omitempty"`
}

type workCounts struct {
	Started      uint64         `json:"started"`
	Finished     uint64         `json:"finished"`
	Failed       uint64         `json:"failed"`
	ClientErrors uint64         `json:"client_errors"`
	Throttled    uint64         `json:"throttled"`
	OldestOpenMS int64          `json:"oldest_open_ms"`
	Durations    durationCounts `json:"durations"`
}

// A task is a job, or a request until its response starts.
type task struct {
	caller context.Context // nil for a job
	began  time.Duration   // since the start of the meter

	// The meter's lock guards these until the task ends.
	older, newer *task
	ended        time.Duration // like began; zero until then, and for a probe
	time         workTime
	countedSlow  bool
	isExcused    bool
}

// callerLeft is false after a deadline, such as that of [http.TimeoutHandler], because the caller still waits then.
func (t *task) callerLeft() bool { return t.caller != nil && t.caller.Err() == context.Canceled }

// statusAbandoned ends a task whose caller has left.
const statusAbandoned = -1

type meter struct {
	startedAt  time.Time
	cpuAtStart time.Duration

	mu            sync.Mutex
	hasMiddleware bool
	counts        workCounts
	newest        *task // tasks link to each other, so that the list of open ones allocates nothing
}

func newMeter() *meter {
	used, _ := cpuTime()
	return &meter{startedAt: time.Now(), cpuAtStart: used}
}

// expectRequests puts the counters into the reports, so that the cluster can tell an idle server from one that does not count.
func (m *meter) expectRequests() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hasMiddleware = true
}

func (m *meter) begin(t *task) {
	t.began = time.Since(m.startedAt)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Started++
	t.older = m.newest
	if t.older != nil {
		t.older.newer = t
	}
	m.newest = t
}

// end counts a task by its HTTP status, and returns its duration.
func (m *meter) end(t *task, status int) time.Duration {
	duration := time.Since(m.startedAt) - t.began
	m.mu.Lock()
	defer m.mu.Unlock()
	// A timeout handler may start the response while the handler does. A second unlink would break the list.
	if t.newer == nil && m.newest != t {
		return duration
	}
	m.unlink(t)
	t.ended = t.began + duration
	if status == statusAbandoned {
		return duration
	}

	m.counts.Finished++
	switch {
	case status >= http.StatusInternalServerError:
		m.counts.Failed++
	case status == http.StatusTooManyRequests:
		m.counts.Throttled++
	case status >= http.StatusBadRequest:
		m.counts.ClientErrors++
	default:
		t.time = workTime{bucket: uint8(bucketOf(duration)), isCounted: true}
		m.counts.Durations[t.time.bucket]++
	}
	return duration
}

func bucketOf(duration time.Duration) int {
	for bucket, bound := range durationBoundsMS[:] {
		if duration <= time.Duration(bound)*time.Millisecond {
			return bucket
		}
	}
	return len(durationBoundsMS)
}

func (m *meter) unlink(t *task) {
	if t.older != nil {
		t.older.newer = t.newer
	}
	if t.newer != nil {
		t.newer.older = t.older
	} else {
		m.newest = t.older
	}
	t.older, t.newer = nil, nil
}

// excuse lets a request stay open without counting as a hang, because its response has started without a status.
func (m *meter) excuse(t *task) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t.isExcused = true
}

// failAfterStart counts a response that a panic or a gRPC status has cut off.
func (m *meter) failAfterStart() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Failed++
}

// read also returns how many requests have become slow since the last reading, and still have no response.
func (m *meter) read(slowAfter time.Duration) (reading *measures, newlySlow int) {
	reading = &measures{}
	if used, known := cpuTime(); known {
		ms := (used - m.cpuAtStart).Milliseconds()
		reading.CPUMS = &ms
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	uptime := time.Since(m.startedAt)
	reading.UptimeMS = uptime.Milliseconds()
	counts := m.counts
	for t := m.newest; t != nil; t = t.older {
		if t.isExcused {
			continue
		}
		age := uptime - t.began
		if t.caller != nil && age > slowAfter && !t.countedSlow {
			t.countedSlow = true
			newlySlow++
		}
		if !t.callerLeft() {
			counts.OldestOpenMS = max(counts.OldestOpenMS, age.Milliseconds())
		}
	}
	if m.hasMiddleware || counts.Started > 0 {
		reading.Work = &counts
	}
	return reading, newlySlow
}

func (m *meter) sample() workSample {
	m.mu.Lock()
	defer m.mu.Unlock()
	sample := workSample{at: time.Now(), finished: m.counts.Finished, failed: m.counts.Failed}
	uptime := sample.at.Sub(m.startedAt)
	for t := m.newest; t != nil; t = t.older {
		if !t.isExcused && uptime-t.began >= stuckAfter {
			sample.stuck++
		}
	}
	return sample
}
