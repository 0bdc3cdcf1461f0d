package guardian.config;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A servlet filter that counts each request in two signals. In {@code http}, an exception or a
 * status from 500 on is bad. In {@code http_slow}, a response that starts late is bad.
 *
 * <p>Register it with support for asynchronous requests. It wraps neither request nor response, so
 * streams and upgrades work as without it.
 */
public final class GuardianFilter implements Filter {
  private final Guardian guardian;
  private final Duration slow;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, task -> Daemons.create("filter", task::run));

  /** Creates a filter for which a response is slow if it starts after more than a second. */
  public GuardianFilter(Guardian guardian) {
    this(guardian, Duration.ofSeconds(1));
  }

  /** Creates a filter for which a response is slow if it has not started after this time. */
  public GuardianFilter(Guardian guardian, Duration slow) {
    this.guardian = Objects.requireNonNull(guardian, "guardian");
    this.slow = Objects.requireNonNull(slow, "slow");
    timer.setRemoveOnCancelPolicy(true);
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (request.getDispatcherType() != DispatcherType.REQUEST
        || !(response instanceof HttpServletResponse http)) {
      chain.doFilter(request, response);
      return;
    }
    var exchange = new Exchange(http);
    try {
      chain.doFilter(request, response);
    } catch (IOException | ServletException | RuntimeException | Error e) {
      exchange.finish(false);
      throw e;
    }
    if (request.isAsyncStarted()) {
      request.getAsyncContext().addListener(exchange);
    } else {
      exchange.finish(true);
    }
  }

  @Override
  public void destroy() {
    timer.shutdownNow();
  }

  /** One request, which is counted once in each signal. */
  private final class Exchange implements AsyncListener {
    private final HttpServletResponse response;
    private final Deadline threshold = Deadline.after(slow);
    private final Future<?> alarm;
    private boolean isTimed;
    private boolean isFinished;

    Exchange(HttpServletResponse response) {
      this.response = response;
      alarm = timer.schedule(this::atThreshold, threshold.nanosLeft(), TimeUnit.NANOSECONDS);
    }

    synchronized void finish(boolean hasSucceeded) {
      if (isFinished) {
        return;
      }
      isFinished = true;
      alarm.cancel(false);
      if (!isTimed) {
        guardian.observe("http_slow", !threshold.hasPassed());
      }
      guardian.observe("http", hasSucceeded && response.getStatus() < 500);
    }

    private synchronized void atThreshold() {
      // The container recycles a response that is finished.
      if (!isFinished) {
        isTimed = true;
        guardian.observe("http_slow", response.isCommitted());
      }
    }

    @Override
    public void onComplete(AsyncEvent event) {
      finish(true);
    }

    @Override
    public void onError(AsyncEvent event) {
      // A stream usually ends when its client goes away.
      finish(response.isCommitted() && event.getThrowable() instanceof IOException);
    }

    @Override
    public void onTimeout(AsyncEvent event) {
      // The completion follows, with the status that the application chooses.
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
      event.getAsyncContext().addListener(this);
    }
  }
}
