// Work and signals from the responses of a net/http server.

package guardian

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
)

// probeAgents has the beginnings of the User-Agent of probes and scrapers. Their requests would prove an idle canary.
var probeAgents = []string{
	"kube-probe/", "Prometheus/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC",
	"Amazon-Route53-Health-Check-Service", "Blackbox Exporter/", "Blackbox-Exporter/", "vm_promscrape",
	"Datadog Agent/", "guardian-health/",
}

// probesByInitial spares a request most comparisons.
var probesByInitial = func() (table [256][]string) {
	for _, agent := range probeAgents {
		table[agent[0]] = append(table[agent[0]], agent)
	}
	return table
}()

// Middleware counts requests, their statuses and their durations, so that a rollout stops if its candidate makes them
// fail, hang or take much longer. Sendfile, flushing, hijacking and [http.ResponseController] work as without it.
//
// It also counts two signals. In "http", a status from 500 on or a panic is bad. In "http_slow", a request is bad if its
// response has not started after [SlowAfter]. A request whose caller leaves before the response is not finished, and
// not in "http". Of well-known probes and scrapers, only failures count. An upgraded request is never a failure.
func (c *Client) Middleware(next http.Handler) http.Handler {
	c.meter.expectRequests()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.warnIfClosed()
		observer := &responseObserver{ResponseWriter: w, client: c, task: task{caller: r.Context()}, isProbe: isProbe(r)}
		if !observer.isProbe {
			c.meter.begin(&observer.task)
		}
		returned := false
		defer func() { observer.finish(returned) }()
		next.ServeHTTP(observer.withOptionalMethods(), r)
		returned = true
	})
}

func isProbe(r *http.Request) bool {
	agents := r.Header["User-Agent"]
	if len(agents) == 0 || agents[0] == "" {
		return false
	}
	agent := agents[0]
	return hasAnyPrefix(agent, probesByInitial[agent[0]]...)
}

type responseObserver struct {
	http.ResponseWriter
	client     *Client
	task       task
	status     int // zero until the response starts
	isProbe    bool
	isUpgraded bool
}

// withOptionalMethods adds Hijack and Push only if the server has them, because handlers tell the protocols apart by them.
func (o *responseObserver) withOptionalMethods() http.ResponseWriter {
	pusher, canPush := o.ResponseWriter.(http.Pusher)
	switch canHijack := canHijack(o.ResponseWriter); {
	case canHijack && canPush:
		return struct {
			hijackObserver
			http.Pusher
		}{hijackObserver{o}, pusher}
	case canHijack:
		return hijackObserver{o}
	case canPush:
		return struct {
			*responseObserver
			http.Pusher
		}{o, pusher}
	}
	return o
}

// canHijack searches as [http.ResponseController] does.
func canHijack(w http.ResponseWriter) bool {
	switch w := w.(type) {
	case http.Hijacker:
		return true
	case interface{ Unwrap() http.ResponseWriter }:
		return canHijack(w.Unwrap())
	}
	return false
}

func (o *responseObserver) start(status int) {
	if o.status != 0 {
		return
	}
	o.status = status
	o.isUpgraded = status == http.StatusSwitchingProtocols
	if o.isProbe {
		return
	}

	if o.task.callerLeft() {
		o.status = statusAbandoned
	}
	isSlow := o.client.meter.end(&o.task, o.status) > o.client.settings.slowAfter
	if !o.task.countedSlow && (isSlow || o.status != statusAbandoned) {
		o.client.Observe(slowSignal, !isSlow)
	}
}

// finish counts the end of the handler, which has returned or panicked.
func (o *responseObserver) finish(returned bool) {
	if returned {
		o.start(http.StatusOK)
	} else {
		o.start(http.StatusInternalServerError)
	}

	failed := o.status >= http.StatusInternalServerError
	// A reverse proxy panics when its caller leaves a stream, which is no failure.
	cutOff := !returned && !failed && !o.isUpgraded && !o.task.callerLeft()
	if cutOff && !o.isProbe {
		o.client.meter.failAfterStart()
	}
	if failed || cutOff {
		o.client.Observe(httpSignal, false)
	} else if !o.isProbe && o.status != statusAbandoned {
		o.client.Observe(httpSignal, true)
	}
}

func (o *responseObserver) Unwrap() http.ResponseWriter { return o.ResponseWriter }

func (o *responseObserver) WriteHeader(status int) {
	if status >= http.StatusOK || status == http.StatusSwitchingProtocols {
		o.start(status)
	}
	o.ResponseWriter.WriteHeader(status)
}

func (o *responseObserver) Write(p []byte) (int, error) {
	o.start(http.StatusOK)
	return o.ResponseWriter.Write(p)
}

func (o *responseObserver) WriteString(text string) (int, error) {
	o.start(http.StatusOK)
	return io.WriteString(o.ResponseWriter, text)
}

// ReadFrom gives the source itself to the server, which needs that for sendfile.
func (o *responseObserver) ReadFrom(source io.Reader) (int64, error) {
	server, ok := o.ResponseWriter.(io.ReaderFrom)
	if !ok {
		return io.Copy(struct{ io.Writer }{o}, source)
	}
	if o.status != 0 {
		return server.ReadFrom(source)
	}

	// A source that fails at once starts no response. net/http flushes after these bytes anyway, so the split delays nothing.
	const headBytes = 512
	head, err := server.ReadFrom(io.TeeReader(io.LimitReader(source, headBytes), responseStarter{o}))
	if err != nil || head < headBytes {
		return head, err
	}
	rest, err := server.ReadFrom(source)
	return head + rest, err
}

type responseStarter struct{ observer *responseObserver }

func (s responseStarter) Write(p []byte) (int, error) {
	s.observer.start(http.StatusOK)
	return len(p), nil
}

func (o *responseObserver) Flush() { _ = o.FlushError() }

func (o *responseObserver) FlushError() error {
	err := http.NewResponseController(o.ResponseWriter).Flush()
	if !errors.Is(err, http.ErrNotSupported) {
		o.start(http.StatusOK)
	}
	return err
}

type hijackObserver struct{ *responseObserver }

func (o hijackObserver) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := http.NewResponseController(o.ResponseWriter).Hijack()
	if err == nil {
		o.start(http.StatusSwitchingProtocols)
		o.isUpgraded = true // A tunnel may have started with 200.
	}
	return conn, buffered, err
}

// CloseNotify is deprecated in net/http, but gin's streams panic without it.
func (o *responseObserver) CloseNotify() <-chan bool {
	if notifier, ok := o.ResponseWriter.(interface{ CloseNotify() <-chan bool }); ok {
		return notifier.CloseNotify()
	}
	return nil
}
