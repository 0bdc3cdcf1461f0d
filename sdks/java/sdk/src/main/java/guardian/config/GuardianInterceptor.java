package guardian.config;

import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Counts the calls of a gRPC server by method and status, as {@link GuardianFilter} counts
 * requests. It needs {@code io.grpc:grpc-api}.
 *
 * <pre>{@code
 * ServerBuilder.forPort(9090).addService(cart).intercept(new GuardianInterceptor(guardian));
 * }</pre>
 *
 * <p>Add it last. It then runs first, and sees the statuses that the other interceptors give.
 */
public final class GuardianInterceptor implements ServerInterceptor {
  /** Covers the race between the server's timer and a caller that gives up at its deadline. */
  private static final long DEADLINE_MARGIN = TimeUnit.MILLISECONDS.toNanos(20);

  private final Guardian guardian;
  private final long slowNanos;

  /** Creates an interceptor for which a unary call is slow if it takes more than a second. */
  public GuardianInterceptor(Guardian guardian) {
    this(guardian, CountedRequest.SLOW);
  }

  /** Creates an interceptor for which a unary call is slow if it has not ended after this time. */
  public GuardianInterceptor(Guardian guardian, Duration slow) {
    this.guardian = Objects.requireNonNull(guardian, "guardian");
    slowNanos = Objects.requireNonNull(slow, "slow").toNanos();
    CountedRequest.enable(guardian);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    String path = "/" + method.getFullMethodName();
    var request = new CountedRequest(guardian, slowNanos, Call.Origin.GRPC, "POST", path);
    request.start();
    // A stream may last for ever, and must not look like a hang.
    if (method.getType() != MethodDescriptor.MethodType.UNARY) {
      request.respond(200, null);
    }

    var counted = new CountedCall<>(call, request);
    var listener = new CountedListener<Q>(counted);
    counted.run(() -> listener.handler = next.startCall(counted, headers));
    return listener;
  }

  private static final class CountedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final CountedRequest request;
    private final io.grpc.Deadline deadline = Context.current().getDeadline();

    CountedCall(ServerCall<Q, R> call, CountedRequest request) {
      super(call);
      this.request = request;
    }

    @Override
    public void close(io.grpc.Status status, Metadata trailers) {
      end(status.getCode());
      super.close(status, trailers);
    }

    /** After an exception, the server answers {@code UNKNOWN} past all interceptors. */
    void run(Runnable step) {
      boolean hasReturned = false;
      try {
        request.run(step);
        hasReturned = true;
      } finally {
        if (!hasReturned) {
          end(Code.UNKNOWN);
        }
      }
    }

    /** The status that a handler gives to a cancelled call reaches nobody. */
    void end(Code code) {
      if (code == Code.CANCELLED || isCancelled()) {
        boolean isUnary = getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
        long margin = isUnary ? DEADLINE_MARGIN : 0;
        boolean isLate = deadline != null && deadline.timeRemaining(TimeUnit.NANOSECONDS) <= margin;
        code = isLate ? Code.DEADLINE_EXCEEDED : Code.CANCELLED;
      }
      request.close(code.value());
    }
  }

  private static final class CountedListener<Q> extends ServerCall.Listener<Q> {
    private final CountedCall<Q, ?> call;
    private ServerCall.Listener<Q> handler;

    CountedListener(CountedCall<Q, ?> call) {
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      call.run(() -> handler.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      call.run(handler::onHalfClose);
    }

    @Override
    public void onReady() {
      call.run(handler::onReady);
    }

    @Override
    public void onCancel() {
      call.end(Code.CANCELLED);
      handler.onCancel();
    }

    @Override
    public void onComplete() {
      // If an outer interceptor has closed the call, its status is unknown, but it is open no more.
      call.request.leave();
      handler.onComplete();
    }
  }
}
