// How gRPC calls count, behind the HTTP middleware and for adapters. It needs no gRPC library.

package guardian

import (
	"context"
	"net/http"
	"strconv"
	"strings"
)

const (
	grpcOK                = 0
	grpcCancelled         = 1
	grpcUnknown           = 2
	grpcDeadlineExceeded  = 4
	grpcResourceExhausted = 8
	grpcUnimplemented     = 12
	grpcInternal          = 13
	grpcUnavailable       = 14
	grpcDataLoss          = 15

	grpcHealthService = "/grpc.health.v1.Health/"
)

// A GRPCMeter counts the calls of a gRPC server. Applications use the module guardian.example/guardian/grpcstats.
type GRPCMeter struct{ client *Client }

// A GRPCCall is one call of a [GRPCMeter]. Call Begin and then End, each once, or neither.
type GRPCCall struct {
	request servedRequest
	route   routeCall
}

// GRPC returns the meter for an adapter. From now on, the client reports its work even while it has none.
func (c *Client) GRPC() *GRPCMeter {
	c.meter.expectRequests()
	return &GRPCMeter{client: c}
}

// NewCall prepares the call of a full method such as "/shop.Cart/Add". Its handler must get the returned context.
func (m *GRPCMeter) NewCall(ctx context.Context, method string) (context.Context, *GRPCCall) {
	call := &GRPCCall{route: grpcRoute(method)}
	call.request = servedRequest{client: m.client, task: task{caller: ctx}, isProbe: call.route.origin == originProbe}
	ctx, call.route.variants = m.client.routes.collectVariants(ctx)
	return ctx, call
}

// Begin counts the start of the call. A stream may last for ever, so its response counts as started at once.
func (c *GRPCCall) Begin(isStream bool) {
	c.request.begin()
	if isStream {
		c.request.respond(http.StatusOK, false)
	}
}

// End counts the call by its gRPC status code. CANCELLED means that the caller has left. The method's name is reported
// only once a call has ended with isKnownMethod and another code than UNIMPLEMENTED, because callers choose it.
func (c *GRPCCall) End(code uint32, isKnownMethod bool) {
	if c.request.status == 0 {
		c.request.respond(httpStatusOf(code), code == grpcCancelled)
	}
	c.route.isEarned = isKnownMethod && code != grpcUnimplemented
	c.request.end(&c.route, httpStatusOf(code))
}

func grpcRoute(method string) routeCall {
	if strings.HasPrefix(method, grpcHealthService) {
		return routeCall{origin: originProbe, target: grpcHealthService + "Check"}
	}
	return routeCall{origin: originGRPC, target: method}
}

// httpStatusOf takes CANCELLED for the usual end of a stream. Before the response, such a call has no result.
func httpStatusOf(code uint32) int {
	switch code {
	case grpcOK, grpcCancelled:
		return http.StatusOK
	case grpcUnknown, grpcDeadlineExceeded, grpcInternal, grpcUnavailable, grpcDataLoss:
		return http.StatusInternalServerError
	case grpcResourceExhausted:
		return http.StatusTooManyRequests
	case grpcUnimplemented:
		return http.StatusNotFound
	}
	return http.StatusBadRequest
}

func isGRPC(r *http.Request) bool {
	return r.Method == http.MethodPost && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc")
}

// grpcCodeIn looks in the headers of a response, where net/http also keeps the trailers.
func grpcCodeIn(header http.Header) (code uint32, found bool) {
	// A name with the prefix of trailers has no canonical form.
	for _, name := range [...]string{"Grpc-Status", http.TrailerPrefix + "Grpc-Status", http.TrailerPrefix + "grpc-status"} {
		if values := header[name]; len(values) > 0 {
			number, err := strconv.ParseUint(values[0], 10, 32)
			if err != nil {
				return grpcUnknown, true
			}
			return uint32(number), true
		}
	}
	return 0, false
}
