package frameworks_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"guardian.example/guardian"
	"guardian.example/guardian/flags"
	"guardian.example/guardian/grpcstats"
)

// waitForCaller asks for a handler that fails only once its context has ended.
const waitForCaller codes.Code = 99

// A cart answers each call with the code that its request names.
type cart struct {
	provider *flags.Provider
	waiting  chan struct{}
}

func (c *cart) answer(ctx context.Context, request *wrapperspb.UInt32Value) error {
	c.provider.BooleanEvaluation(ctx, "cart", false, nil)
	if codes.Code(request.Value) == waitForCaller {
		c.waiting <- struct{}{}
		<-ctx.Done()
		return errors.New("the query was interrupted")
	}
	return status.Error(codes.Code(request.Value), "as requested")
}

func (c *cart) add(_ any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	var request wrapperspb.UInt32Value
	if err := decode(&request); err != nil {
		return nil, err
	}
	return &request, c.answer(ctx, &request)
}

func (c *cart) watch(_ any, stream grpc.ServerStream) error {
	var request wrapperspb.UInt32Value
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	if err := stream.SendMsg(&request); err != nil {
		return err
	}
	return c.answer(stream.Context(), &request)
}

type cartClient struct {
	*grpc.ClientConn
	waiting chan struct{}
}

func serveCart(t *testing.T, g *guardian.Client, behindMiddleware bool) cartClient {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var options []grpc.ServerOption
	if !behindMiddleware {
		options = append(options, grpcstats.ServerOption(g))
	}
	server, service := grpc.NewServer(options...), &cart{provider: flags.NewProvider(g), waiting: make(chan struct{}, 1)}
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: "shop.Cart",
		Methods:     []grpc.MethodDesc{{MethodName: "Add", Handler: service.add}, {MethodName: "Drop", Handler: service.add}},
		Streams:     []grpc.StreamDesc{{StreamName: "Watch", Handler: service.watch, ServerStreams: true}},
	}, nil)

	if behindMiddleware {
		web := &http.Server{Handler: g.Middleware(server), Protocols: new(http.Protocols)}
		web.Protocols.SetUnencryptedHTTP2(true)
		t.Cleanup(func() { web.Close() })
		go web.Serve(listener)
	} else {
		t.Cleanup(server.Stop)
		go server.Serve(listener)
	}

	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return cartClient{conn, service.waiting}
}

// call reads all responses, and so fits both kinds of methods.
func (c cartClient) call(ctx context.Context, method string, code codes.Code) {
	stream, err := c.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, "/shop.Cart/"+method)
	if err == nil {
		err = stream.SendMsg(wrapperspb.UInt32(uint32(code)))
	}
	for err == nil {
		err = stream.RecvMsg(new(wrapperspb.UInt32Value))
	}
}

func (c cartClient) callAndLeave(ctx context.Context, method string) {
	ctx, leave := context.WithCancel(ctx)
	go func() {
		<-c.waiting
		leave()
	}()
	c.call(ctx, method, waitForCaller)
}

func TestGRPCCallsCountByMethodAndStatus(t *testing.T) {
	for name, behindMiddleware := range map[string]bool{"on its own port": false, "behind the middleware": true} {
		t.Run(name, func(t *testing.T) {
			g, node := open(t)
			client, ctx := serveCart(t, g, behindMiddleware), t.Context()
			client.call(ctx, "Add", codes.OK)
			client.call(ctx, "Watch", codes.OK)
			client.call(ctx, "Invented", codes.OK)
			grpc_health_v1.NewHealthClient(client).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
			// A server counts a call after its answer, so the successes could otherwise end the runs.
			node.hears(t, map[string]past{"*": {Successes: 2}, "probe /grpc.health.v1.Health/Check": {Successes: 1}})

			client.callAndLeave(ctx, "Add")
			client.call(ctx, "Add", codes.NotFound)
			client.call(ctx, "Add", codes.ResourceExhausted)
			client.call(ctx, "Watch", codes.PermissionDenied)
			node.hears(t, map[string]past{"*": {Successes: 2, ClientErrors: 3}})

			client.call(ctx, "Add", codes.Internal)
			client.call(ctx, "Watch", codes.Unavailable)
			client.call(ctx, "Drop", codes.Unknown)
			want := map[string]past{
				"gRPC shop.Cart/Add":           {Successes: 1, ClientErrors: 2, Failures: 1},
				"gRPC shop.Cart/Add\ncart\non": {Successes: 1, ClientErrors: 2, Failures: 1},
				"gRPC shop.Cart/Watch":         {Successes: 1, ClientErrors: 1, Failures: 1},
				"gRPC shop.Cart/Drop":          {Failures: 1},
				"gRPC shop.Cart/Invented":      {},
				"*":                            {Successes: 2, ClientErrors: 3, Failures: 3},
			}
			wantWork := work{Started: 9, Finished: 8, Failed: 3, ClientErrors: 1, Throttled: 1}
			if behindMiddleware {
				want["gRPC shop.Cart/Drop"] = past{}
				// grpc-go tells no stats handler of the end of an invented method.
				wantWork = work{Started: 10, Finished: 9, Failed: 3, ClientErrors: 2, Throttled: 1}
			}
			node.hears(t, want)
			eventually(t, func() any { return node.latest.Load().Measures.Work }, wantWork)
		})
	}
}

// An announcedDeadline ends a call only on the server, so that the call arrives however slow the machine is.
type announcedDeadline struct{ context.Context }

func (announcedDeadline) Deadline() (time.Time, bool) { return time.Now().Add(time.Second), true }

func TestAMissedDeadlineFailsAndALeftStreamDoesNot(t *testing.T) {
	g, node := open(t)
	client := serveCart(t, g, false)
	client.callAndLeave(t.Context(), "Watch")

	client.call(announcedDeadline{t.Context()}, "Add", waitForCaller)
	node.hears(t, map[string]past{"gRPC shop.Cart/Watch": {Successes: 1}, "gRPC shop.Cart/Add": {Failures: 1}})
}
