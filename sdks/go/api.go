// Single HTTP requests and their credential. Callers choose the node, set the deadline and retry.

package guardian

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// The values of Guardian-Retry.
	retryNextNode = "next-node"
	retryLater    = "later"
	retryNever    = "never"

	codeRouteNotFound = "route_not_found"
	codeBehind        = "behind"

	maxResponseBytes = 1 << 20
	minPause         = 50 * time.Millisecond
	maxPause         = 2 * time.Second
	maxRetryAfter    = time.Minute
)

var dialTimeout = patient(5 * time.Second)

type api struct {
	settings *settings
	// order is random, so that the clients of a lost node spread over all others.
	order []int
	// transport follows no redirect. It speaks only HTTP/1, so a request that times out takes its connection with it.
	transport  *http.Transport
	credential atomic.Pointer[credential]
}

type credential struct {
	token   string
	renewAt time.Time // zero for an API key
}

type request struct {
	method, url, token string
	header             http.Header
	body               any
}

func newAPI(s *settings) *api {
	return &api{settings: s, order: rand.Perm(len(s.servers)), transport: &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSClientConfig:     &tls.Config{RootCAs: s.roots},
		TLSHandshakeTimeout: dialTimeout,
		IdleConnTimeout:     2 * reportInterval,
		DisableCompression:  true,
		DisableKeepAlives:   s.maxAge > 0,
	}}
}

func (a *api) server(node int) string { return a.settings.servers[a.order[node%len(a.order)]] }

func (a *api) environmentURL(node int) string {
	return a.server(node) + "/api/v1/projects/" + url.PathEscape(a.settings.project) +
		"/environments/" + url.PathEscape(a.settings.environment)
}

// send returns a response with a status of 2xx, whose body the caller must close.
func (a *api) send(ctx context.Context, r request) (*http.Response, error) {
	var body bytes.Buffer
	header := http.Header{}
	maps.Copy(header, r.header)
	// This entry is not sent. It lets the transport repeat a request whose kept connection turns out closed.
	header["Idempotency-Key"] = nil
	if r.token != "" {
		header.Set("Authorization", "Bearer "+r.token)
	}
	if r.body != nil {
		header.Set("Content-Type", "application/json")
		if err := encodeJSON(&body, r.body); err != nil {
			return nil, err
		}
	}
	outgoing, err := http.NewRequestWithContext(ctx, r.method, r.url, &body)
	if err != nil {
		return nil, err
	}
	outgoing.Header = header
	response, err := a.transport.RoundTrip(outgoing)
	if err != nil || response.StatusCode/100 == 2 {
		return response, err
	}
	return nil, readRefusal(response)
}

// sendAuthorized adds the credential to a request. It renews a short-lived token once if the node refuses it.
func (a *api) sendAuthorized(ctx context.Context, node int, r request) (response *http.Response, err error) {
	for range 2 {
		if r.token, err = a.token(ctx, node); err != nil {
			return nil, err
		}
		if response, err = a.send(ctx, r); a.settings.trustRule == "" || !isFinal(err) {
			break
		}
		a.credential.Store(nil)
	}
	return response, err
}

// watch opens the state stream of the selection, with the given additions to the request.
func (a *api) watch(ctx context.Context, node int, extra url.Values, header http.Header) (*http.Response, error) {
	query := url.Values{"form": {"state"}, "reveal": {"true"}, "key": a.settings.keys, "prefix": a.settings.prefixes}
	maps.Copy(query, extra)
	header.Set("Accept", "text/event-stream")
	address := a.environmentURL(node) + "/watch?" + query.Encode()
	response, err := a.sendAuthorized(ctx, node, request{method: http.MethodGet, url: address, header: header})
	if err != nil {
		return nil, err
	}
	if kind := response.Header.Get("Content-Type"); !strings.HasPrefix(kind, "text/event-stream") {
		response.Body.Close()
		return nil, fmt.Errorf("the response is %q, not an event stream", kind)
	}
	return response, nil
}

// reloadKey reads the API key again. Reports keep the key of the stream, because each key has its own instances.
func (a *api) reloadKey() error {
	if a.settings.trustRule != "" {
		return nil
	}
	key, err := a.settings.readToken()
	if err == nil {
		a.credential.Store(&credential{token: key})
	}
	return err
}

func (a *api) token(ctx context.Context, node int) (string, error) {
	if known := a.credential.Load(); known != nil && (known.renewAt.IsZero() || time.Now().Before(known.renewAt)) {
		return known.token, nil
	}
	proof, err := a.settings.readToken()
	if err != nil {
		return "", err
	}
	response, err := a.send(ctx, request{
		method: http.MethodPost,
		url:    a.server(node) + "/api/v1/auth/exchange",
		body:   map[string]string{"project": a.settings.project, "rule": a.settings.trustRule, "token": proof},
	})
	if err != nil {
		return "", err
	}
	var grant struct {
		Token   string `json:"access_token"`
		Seconds int64  `json:"expires_in"`
	}
	if readJSON(response, &grant) != nil || grant.Token == "" {
		return "", errors.New("the response to the exchange has no token")
	}
	lifetime := time.Duration(grant.Seconds) * time.Second
	a.credential.Store(&credential{token: grant.Token, renewAt: time.Now().Add(lifetime / 2)})
	return grant.Token, nil
}

func readRefusal(response *http.Response) error {
	var problem struct{ Code, Detail string }
	err := readJSON(response, &problem)
	refusal := &ServerError{
		StatusCode: response.StatusCode,
		Code:       problem.Code,
		Detail:     oneLine(problem.Detail),
		retry:      response.Header.Get("Guardian-Retry"),
	}
	switch {
	case problem.Code == codeRouteNotFound:
		refusal.Detail = "there is no API at this URL: check the path in GUARDIAN_SERVER or the option Servers"
	case err != nil || problem.Code == "":
		return fmt.Errorf("unexpected response with the status %d", response.StatusCode)
	case refusal.retry == retryLater:
		refusal.retryAfter = min(headerDuration(response, "Retry-After", time.Second), maxRetryAfter)
	}
	return refusal
}

func readJSON(response *http.Response, target any) error {
	defer response.Body.Close()
	return json.NewDecoder(io.LimitReader(response.Body, maxResponseBytes)).Decode(target)
}

// discardBody reads a response to its end, because only then the transport keeps the connection.
func discardBody(response *http.Response) {
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, maxResponseBytes) // a failure only costs the connection
}

// encodeJSON leaves the text of documents as it is, which json.Marshal does not.
func encodeJSON(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(value)
}

// headerDuration returns zero if the header is no number.
func headerDuration(response *http.Response, name string, unit time.Duration) time.Duration {
	count, _ := strconv.ParseUint(response.Header.Get(name), 10, 32)
	return time.Duration(count) * unit
}

// retryPause returns the pause after err, which followed so many other failures.
func retryPause(failures int, err error) time.Duration {
	pause := min(minPause<<min(failures, 10), maxPause)
	return refusalOf(err).retryAfter + pause - rand.N(pause/2)
}
