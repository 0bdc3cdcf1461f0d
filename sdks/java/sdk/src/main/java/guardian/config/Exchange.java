package guardian.config;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One request in a servlet container. */
final class Exchange extends CountedRequest implements AsyncListener {
  /** What Tomcat, Jetty and Spring throw when the caller has left. */
  private static final Set<String> DISCONNECTS =
      Set.of("ClientAbortException", "EofException", "AsyncRequestNotUsableException");

  private static final int CAUSES_MAX = 16;
  private static final String GRPC_STATUS = "grpc-status";

  private final HttpServletResponse response;
  private final Runnable schedulePoll;

  Exchange(
      Guardian guardian,
      HttpServletRequest request,
      HttpServletResponse response,
      long slowNanos,
      Runnable schedulePoll) {
    super(
        guardian,
        slowNanos,
        origin(request.getHeader("User-Agent"), request.getContentType()),
        request.getMethod(),
        request.getRequestURI());
    this.response = response;
    this.schedulePoll = schedulePoll;
  }

  @Override
  synchronized void poll() {
    // The container recycles a response that has ended.
    if (!isWaiting()) {
      return;
    }
    if (response.isCommitted()) {
      noticeResponse(response.getStatus());
    } else {
      super.poll();
      schedulePoll.run();
    }
  }

  synchronized void complete() {
    if (!hasEnded()) {
      complete(response.getStatus(), grpcStatus());
    }
  }

  synchronized void fail(Throwable failure) {
    if (hasEnded()) {
      return;
    }
    if (response.getStatus() == HttpServletResponse.SC_SWITCHING_PROTOCOLS) {
      complete();
    } else if (!isDisconnect(failure)) {
      fail();
    } else if (response.isCommitted()) {
      complete();
    } else {
      leave();
    }
  }

  @Override
  public void onComplete(AsyncEvent event) {
    complete();
  }

  @Override
  public void onError(AsyncEvent event) {
    // A stream usually ends when its caller leaves, and here the socket's error has no wrapper.
    if (response.isCommitted() && event.getThrowable() instanceof IOException) {
      complete();
    } else {
      fail(event.getThrowable());
    }
  }

  @Override
  public void onTimeout(AsyncEvent event) {
    // The completion follows, with the status that the application chooses.
  }

  @Override
  public void onStartAsync(AsyncEvent event) {
    event.getAsyncContext().addListener(this);
  }

  /** Only for gRPC are the trailers computed, because their supplier may expect a single call. */
  private String grpcStatus() {
    Supplier<Map<String, String>> supplier =
        origin == Origin.HTTP ? null : response.getTrailerFields();
    Map<String, String> trailers = supplier == null ? null : supplier.get();
    return trailers != null && trailers.containsKey(GRPC_STATUS)
        ? trailers.get(GRPC_STATUS)
        : response.getHeader(GRPC_STATUS);
  }

  private static boolean isDisconnect(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(CAUSES_MAX)
        .anyMatch(cause -> DISCONNECTS.contains(cause.getClass().getSimpleName()));
  }
}
