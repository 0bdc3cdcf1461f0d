// Package grpcstats counts the calls of a grpc-go server by method and status, so that a rollout stops if its candidate
// makes them fail, hang or take much longer.
//
//	server := grpc.NewServer(grpcstats.ServerOption(g))
//
// A server whose ServeHTTP is behind [guardian.Client.Middleware] is already counted, and must not use this too.
package grpcstats

import (
	"context"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	"guardian.example/guardian"
)

// deadlineMargin covers the race between the server's timer and a caller that gives up at its deadline.
const deadlineMargin = 20 * time.Millisecond

// ServerOption adds a stats handler. Unlike an interceptor, it also sees the refusals of all interceptors.
func ServerOption(client *guardian.Client) grpc.ServerOption {
	return grpc.StatsHandler(&handler{meter: client.GRPC()})
}

// A handler is also the key of its calls in their contexts.
type handler struct{ meter *guardian.GRPCMeter }

type call struct {
	*guardian.GRPCCall
	isBidirectional bool
	hasSentStatus   atomic.Bool
}

func (h *handler) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	ctx, counted := h.meter.NewCall(ctx, info.FullMethodName)
	return context.WithValue(ctx, h, &call{GRPCCall: counted})
}

func (h *handler) HandleRPC(ctx context.Context, event stats.RPCStats) {
	c, isTagged := ctx.Value(h).(*call)
	if !isTagged {
		return
	}
	switch event := event.(type) {
	case *stats.Begin:
		c.isBidirectional = event.IsClientStream && event.IsServerStream
		c.Begin(event.IsClientStream || event.IsServerStream)
	case *stats.OutTrailer:
		c.hasSentStatus.Store(true)
	case *stats.End:
		code := c.code(ctx, event)
		// With grpc.UnknownServiceHandler, each name that a caller invents looks like a bidirectional method.
		c.End(uint32(code), !c.isBidirectional || code == codes.OK)
	}
}

// code ignores the error of a handler whose caller has left, which is often a wrapped cancellation. The context cannot
// tell, because it has always ended by now.
func (c *call) code(ctx context.Context, end *stats.End) codes.Code {
	if c.hasSentStatus.Load() {
		return status.Code(end.Error)
	}
	if deadline, ok := ctx.Deadline(); ok && deadline.Sub(end.EndTime) < deadlineMargin {
		return codes.DeadlineExceeded
	}
	return codes.Canceled
}

func (*handler) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

func (*handler) HandleConn(context.Context, stats.ConnStats) {}
