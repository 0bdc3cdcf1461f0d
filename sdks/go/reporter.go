// Sends the reports, one at a time so that none overtakes another, and the shutdown report after the last.

package guardian

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"
)

const (
	reportInterval    = 15 * time.Second
	minReportInterval = 100 * time.Millisecond
)

var (
	reportTimeout = patient(5 * time.Second)
	// From Close on, a report that is under way has the first of these times, and the shutdown ends by the second.
	lastReportTimeout = patient(1200 * time.Millisecond)
	shutdownTimeout   = closeTimeout - 100*time.Millisecond
	// A process that still lives this long after a panic has recovered it.
	survivalTime = 3 * time.Second
)

type reportQueue struct {
	enabled          bool   // from the first state of a node on
	wanted, answered uint64 // wanted grows with each news
	node             int    // that of the stream
	abandon          context.CancelFunc
	failedBinds      map[string]failedBind
	delay            reportDelay
}

// moveTo follows the stream. A report to the node that it has left may hang, and is given up.
func (q *reportQueue) moveTo(node int) {
	if node != q.node && q.abandon != nil {
		q.abandon()
	}
	q.node = node
	q.delay.hasNewStream = true
	q.wanted++
}

type reporter struct {
	*Client
	sent     uint64 // the value of wanted at the last attempt
	node     int    // that of the last attempt
	failures int
	key      string // the API key of the last attempt, if it is from a file
	refusal  string // the code that was logged last
	events   uint64 // those of the last report that arrived
	hasMore  bool   // the last report arrived, but had no room for all used keys
}

func newReporter(c *Client) *reporter { return &reporter{Client: c} }

func (r *reporter) run() {
	reportCtx, cancelReport := outlast(r.ctx, lastReportTimeout)
	defer cancelReport()
	shutdownCtx, cancelShutdown := outlast(r.ctx, shutdownTimeout)
	defer cancelShutdown()
	r.await(r.ctx, func() bool { return r.reports.enabled })
	for r.ctx.Err() == nil {
		interval, err := r.send(reportCtx)
		r.logRefusal(err)
		r.update(func() { delete(r.faults, reporterRoutine) })
		switch {
		case err == nil || isFinal(err):
			r.failures = 0
			r.update(func() { r.reports.answered = r.sent })
			if r.hasMore {
				r.awaitFor(moreKeysInterval, func() bool { return r.reports.wanted > r.sent })
			} else {
				r.awaitNews(cmp.Or(interval, reportInterval))
			}
		case errors.Is(err, context.Canceled):
			r.failures = 0
		default:
			mayHurry := refusalOf(err).retry != retryLater
			r.awaitFor(retryPause(r.failures, err), func() bool { return mayHurry && r.reports.wanted > r.sent })
			r.failures++
		}
	}

	if r.owesReport() {
		r.sendLast(reportCtx)
	}
	// Close has set closingPanic before it ended the context.
	switch {
	case r.sent == 0:
	case r.closingPanic == nil:
		r.reportShutdown(shutdownCtx)
	case !r.closingPanic.inMain:
		time.AfterFunc(survivalTime, func() { r.attempt(reporterRoutine, r.reportLateShutdown) })
	}
}

// owesReport reports whether a closed client knows something by which a rollout is judged: a crash, a rejection, or the
// last work of a short-lived process. It also owes a report that was waiting, and the used keys that are due.
func (r *reporter) owesReport() bool {
	events := r.readCounters(&report{})
	hasRejected := len(r.Status().RejectedCandidates) > 0

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reports.delay.withholds(r.ledger.revision) {
		return true
	}
	hasNews := r.reports.wanted > r.reports.answered
	hasKeys := len(r.dueKeysLocked(r.api.server(r.reports.node+r.failures)).keys) > 0
	return r.reports.enabled && (r.closingPanic != nil || hasRejected && hasNews || hasKeys || events > r.events)
}

func (r *reporter) sendLast(ctx context.Context) {
	for range r.settings.servers {
		_, err := r.send(ctx)
		r.logRefusal(err)
		if err == nil || isFinal(err) || ctx.Err() != nil {
			return
		}
		r.failures++
	}
}

// send returns the time after which the node wants the next report. After failures, it tries the other nodes in turn.
func (r *reporter) send(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	var body *report
	var used keyBatch
	r.update(func() {
		body, r.sent = r.reportLocked(), r.reports.wanted
		r.node, r.reports.abandon = r.reports.node+r.failures, cancel
		r.reports.delay.beginReport()
		used = r.dueKeysLocked(r.api.server(r.node))
	})
	events := r.readCounters(body)
	body.Routes = r.routes.report(body.Measures.Work != nil)
	body.Used, body.UsesMore = used.keys, used.next != "" && r.ctx.Err() != nil
	r.retireKey(ctx)

	interval, err := r.put(ctx, body)
	r.hasMore = err == nil && used.next != ""
	if err != nil {
		r.locked(r.usedKeys.repeat)
		return 0, err
	}
	r.events = events
	r.update(func() {
		r.usedKeys.noteAccepted(used)
		r.reports.delay.accepted = body
	})
	return interval, nil
}

func (r *reporter) put(ctx context.Context, body *report) (time.Duration, error) {
	header := http.Header{"Guardian-Report-Version": {"3"}} // It says that the client names its used keys.
	response, err := r.api.sendAuthorized(ctx, r.node, request{method: http.MethodPut, url: r.url(), header: header, body: body})
	if err == nil || refusalOf(err).Code != "" {
		r.noteContact()
	}
	if err != nil {
		return 0, err
	}
	discardBody(response)
	asked := parseAskedRoutes(response.Header.Get("Guardian-Routes"))
	isAskedForAll := response.Header.Get("Guardian-All-Routes") == "true"
	r.routes.use(func(table *routeTable, _ time.Duration) { table.asked, table.isAskedForAll = asked, isAskedForAll })
	return headerDuration(response, "Guardian-Report-After-Ms", time.Millisecond), nil
}

// awaitNews waits until news is due, or else for the interval and for a health check that begins after it.
func (r *reporter) awaitNews(interval time.Duration) {
	if interval >= reportInterval {
		interval = reportInterval - rand.N(reportInterval/5)
	}
	seen := r.sent
	hasNews := func() bool { return r.reports.wanted > seen }
	sendAt, isRoutine := time.Now().Add(max(interval, minReportInterval)), true
	for time.Now().Before(sendAt) && r.awaitFor(time.Until(sendAt), hasNews) {
		r.update(func() {
			seen = r.reports.wanted
			delay := r.reports.delay.allowedFor(r.reportLocked())
			if delay > 0 && r.routes.hasItems() {
				delay = 0
			}
			if at := time.Now().Add(delay); at.Before(sendAt) {
				sendAt, isRoutine = at, false
			}
		})
	}
	if !isRoutine || r.ctx.Err() != nil {
		return
	}
	r.update(func() {
		if !hasNews() {
			r.reports.expireFailedBinds()
		}
	})
	if r.settings.check == nil {
		return
	}
	due := time.Now()
	r.update(func() { r.health.wanted = true })
	r.awaitFor(checkInterval, func() bool { return hasNews() || !r.health.checkedAt.Before(due) })
}

// retireKey reports the shutdown under an API key that was replaced in its file. That key's instance would count as
// lost.
func (r *reporter) retireKey(ctx context.Context) {
	if r.settings.tokenFile == "" || r.settings.trustRule != "" {
		return
	}
	shutdown := r.shutdownRequest()
	shutdown.token, r.key = r.key, r.api.credential.Load().token
	if shutdown.token != "" && shutdown.token != r.key {
		if response, err := r.api.send(ctx, shutdown); err == nil {
			response.Body.Close()
		}
	}
}

func (r *reporter) reportShutdown(ctx context.Context) {
	for range r.settings.servers {
		response, err := r.api.sendAuthorized(ctx, r.node, r.shutdownRequest())
		if err == nil {
			response.Body.Close()
			return
		}
		if isFinal(err) {
			return
		}
		r.settings.log().Debug("guardian: the goodbye failed", "error", err)
		r.node++
	}
}

func (r *reporter) reportLateShutdown() {
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	r.reportShutdown(ctx)
	r.api.transport.CloseIdleConnections()
}

func (r *reporter) url() string { return r.api.environmentURL(r.node) + "/instances/" + r.instance.id }

func (r *reporter) shutdownRequest() request {
	return request{method: http.MethodDelete, url: r.url() + "?boot_id=" + r.instance.bootID}
}

// logRefusal leaves a revoked credential to the stream, which logs it too.
func (r *reporter) logRefusal(err error) {
	refusal := refusalOf(err)
	if err == nil {
		r.refusal = ""
	} else if isFinal(err) && refusal.Code != r.refusal && refusal.StatusCode != http.StatusUnauthorized {
		r.refusal = refusal.Code
		r.settings.log().Warn("guardian: cannot report, so the instance takes no part in rollouts", "error", err)
	}
}

// outlast returns a context that ends some time after its parent.
func outlast(parent context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	context.AfterFunc(parent, func() {
		select {
		case <-time.After(by):
			cancel()
		case <-ctx.Done():
		}
	})
	return ctx, cancel
}
