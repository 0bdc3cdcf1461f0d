package guardian.config;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.FilterConfig;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A servlet filter that counts each request as work, and in two signals. In {@code http}, an
 * exception or a status from 500 on is bad. In {@code http_slow}, a response that starts late is
 * bad. Of well-known probes and scrapers, only failures count.
 *
 * <p>It also counts the results of each route. That is the pattern of Spring MVC, or else the first
 * two segments of the path.
 *
 * <p>Register it with support for asynchronous requests. It wraps neither request nor response, so
 * streams and upgrades work as without it.
 */
public final class GuardianFilter implements Filter {
  private static final String SPRING_PATTERN =
      "org.springframework.web.servlet.HandlerMapping.bestMatchingPattern";

  /** A container does not announce the start of a stream, so open requests are polled. */
  private static final long POLL_MS = 25;

  private final Guardian guardian;
  private final long slowNanos;
  private final AtomicBoolean isPollScheduled = new AtomicBoolean();
  private volatile ScheduledThreadPoolExecutor timer = newTimer();

  /** Creates a filter for which a response is slow if it starts after more than a second. */
  public GuardianFilter(Guardian guardian) {
    this(guardian, CountedRequest.SLOW);
  }

  /** Creates a filter for which a response is slow if it has not started after this time. */
  public GuardianFilter(Guardian guardian, Duration slow) {
    this.guardian = Objects.requireNonNull(guardian, "guardian");
    slowNanos = Objects.requireNonNull(slow, "slow").toNanos();
    CountedRequest.enable(guardian);
  }

  /** A container that is stopped and started again may use the same filter. */
  @Override
  public void init(FilterConfig config) throws ServletException {
    if (timer.isShutdown()) {
      timer = newTimer();
      isPollScheduled.set(false);
    }
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (request.getDispatcherType() == DispatcherType.REQUEST
        && request instanceof HttpServletRequest httpRequest
        && response instanceof HttpServletResponse httpResponse) {
      count(httpRequest, httpResponse, chain);
      return;
    }

    // The target of a forward replaces the pattern of the route that the caller has asked for.
    Call.Scope scope = Call.scope();
    if (request.getDispatcherType() == DispatcherType.FORWARD
        && scope != null
        && scope.call() instanceof Exchange exchange) {
      exchange.match(request.getAttribute(SPRING_PATTERN));
    }
    chain.doFilter(request, response);
  }

  @Override
  public void destroy() {
    timer.shutdownNow();
  }

  private void count(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    var exchange = new Exchange(guardian, request, response, slowNanos, this::schedulePoll);
    exchange.start();
    if (exchange.isWork()) {
      schedulePoll();
    }

    Call.Scope outer = exchange.enter();
    try {
      chain.doFilter(request, response);
    } catch (Exception | Error e) {
      exchange.match(request.getAttribute(SPRING_PATTERN));
      exchange.fail(e);
      throw e;
    } finally {
      Call.exit(outer);
    }

    // By the end of an asynchronous request, an error page may have replaced the pattern.
    exchange.match(request.getAttribute(SPRING_PATTERN));
    if (request.isAsyncStarted()) {
      request.getAsyncContext().addListener(exchange);
    } else {
      exchange.complete();
    }
  }

  private static ScheduledThreadPoolExecutor newTimer() {
    return new ScheduledThreadPoolExecutor(
        1, task -> Daemons.create("filter", task::run), new ThreadPoolExecutor.DiscardPolicy());
  }

  private void schedulePoll() {
    if (!isPollScheduled.get() && !isPollScheduled.getAndSet(true)) {
      timer.schedule(this::poll, POLL_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void poll() {
    isPollScheduled.set(false);
    guardian.signals.work.poll();
  }
}
