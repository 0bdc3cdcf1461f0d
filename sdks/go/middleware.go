// Work and signals from the responses of a net/http server.

package guardian

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"path"
	"strings"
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
//
// Results are also counted for each route. That is the [http.Request.Pattern] which a router has set on the request that
// Middleware passes on, or else the first two segments of the path. A gRPC call counts by its method and its status.
func (c *Client) Middleware(next http.Handler) http.Handler {
	c.meter.expectRequests()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		observer := &responseObserver{ResponseWriter: w, isGRPC: isGRPC(r)}
		call := routeCall{method: r.Method, target: r.URL.Path}
		if observer.isGRPC {
			call = grpcRoute(r.URL.Path)
		} else if isProbe(r) {
			call.origin = originProbe
		}
		observer.servedRequest = servedRequest{client: c, task: task{caller: r.Context()}, isProbe: call.origin == originProbe}

		passed := r
		if ctx, variants := c.routes.collectVariants(r.Context()); variants != nil {
			passed, call.variants = r.WithContext(ctx), variants
		}

		observer.begin()
		returned := false
		defer func() {
			if passed != r {
				// Outer middleware reads the pattern, and the server deletes the temporary files of the form.
				r.Pattern, r.MultipartForm = passed.Pattern, passed.MultipartForm
			}
			observer.finish(&call, r, returned)
		}()
		next.ServeHTTP(observer.withOptionalMethods(), passed)
		returned = true
	})
}

// patternOf hides the caller's path, which the ServeMux of older Go releases gives as the pattern of a redirect.
func patternOf(r *http.Request, status int) string {
	if kindOf(status) == kindRedirect && strings.HasSuffix(r.Pattern, "/") {
		if r.Pattern == path.Clean(r.URL.Path)+"/" || r.Pattern == path.Clean(r.URL.EscapedPath())+"/" {
			return ""
		}
	}
	return r.Pattern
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
	servedRequest
	isGRPC     bool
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
	o.isUpgraded = status == http.StatusSwitchingProtocols
	if code, found := o.grpcCode(); found {
		o.respond(httpStatusOf(code), code == grpcCancelled || o.task.callerLeft())
	} else {
		o.respond(status, o.task.callerLeft())
	}
}

func (o *responseObserver) grpcCode() (code uint32, found bool) {
	if !o.isGRPC {
		return 0, false
	}
	return grpcCodeIn(o.Header())
}

// finish counts the end of the handler, which has returned or panicked.
func (o *responseObserver) finish(call *routeCall, r *http.Request, returned bool) {
	if returned {
		o.start(http.StatusOK)
	} else {
		o.start(http.StatusInternalServerError)
	}

	status := o.status
	code, hasCode := o.grpcCode()
	switch {
	case o.isUpgraded:
		status = http.StatusSwitchingProtocols
	case (hasCode && code != grpcOK || !returned) && o.task.callerLeft():
		// A reverse proxy panics when its caller leaves a stream, and a gRPC handler returns any error. Neither has failed.
	case !returned:
		status = http.StatusInternalServerError
	case hasCode:
		// A proxy may answer for any path, so only OK shows that a method exists.
		status, call.isEarned = httpStatusOf(code), code == grpcOK
	}
	call.pattern = patternOf(r, status)
	o.end(call, status)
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
	switch {
	case errors.Is(err, http.ErrNotSupported):
	case o.isGRPC && o.status == 0:
		// grpc-go flushes just before it sets the status of a failed call. Other servers begin an idle stream in this way.
		o.client.meter.excuse(&o.task)
	default:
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
