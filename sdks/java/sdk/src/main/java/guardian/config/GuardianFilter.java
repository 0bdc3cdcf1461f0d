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
import java.util.List;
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
 * <p>Register it with support for asynchronous requests. It wraps neither request nor response, so
 * streams and upgrades work as without it.
 */
public final class GuardianFilter implements Filter {
  private static final List<String> PROBES =
      List.of(
          "kube-probe/",
          "Prometheus/",
          "ELB-HealthChecker/",
          "GoogleHC/",
          "Consul Health Check",
          "Envoy/HC",
          "Amazon-Route53-Health-Check-Service",
          "Blackbox Exporter/",
          "Blackbox-Exporter/",
          "vm_promscrape",
          "Datadog Agent/",
          "guardian-health/");

  /** A container does not announce the start of a stream, so open requests are polled. */
  private static final long POLL_MS = 25;

  private final Signals signals;
  private final ClosedNotice closed;
  private final long slowNanos;
  private final AtomicBoolean isPollScheduled = new AtomicBoolean();
  private volatile ScheduledThreadPoolExecutor timer = newTimer();

  /** Creates a filter for which a response is slow if it starts after more than a second. */
  public GuardianFilter(Guardian guardian) {
    this(guardian, Duration.ofSeconds(1));
  }

  /** Creates a filter for which a response is slow if it has not started after this time. */
  public GuardianFilter(Guardian guardian, Duration slow) {
    signals = Objects.requireNonNull(guardian, "guardian").signals;
    closed = guardian.changes.closed;
    slowNanos = Objects.requireNonNull(slow, "slow").toNanos();
    signals.work.enable();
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
    if (request.getDispatcherType() != DispatcherType.REQUEST
        || !(response instanceof HttpServletResponse http)) {
      chain.doFilter(request, response);
      return;
    }
    var exchange = new Exchange(signals, http, slowNanos, this::schedulePoll);
    if (!isProbe(request)) {
      closed.noteUse();
      exchange.startWork();
    }

    try {
      chain.doFilter(request, response);
    } catch (Exception | Error e) {
      exchange.fail(e);
      throw e;
    }
    if (request.isAsyncStarted()) {
      request.getAsyncContext().addListener(exchange);
    } else {
      exchange.complete();
    }
  }

  @Override
  public void destroy() {
    timer.shutdownNow();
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
    signals.work.poll();
  }

  private static boolean isProbe(ServletRequest request) {
    String agent = request instanceof HttpServletRequest http ? http.getHeader("User-Agent") : null;
    if (agent == null) {
      return false;
    }
    for (String probe : PROBES) {
      if (agent.startsWith(probe)) {
        return true;
      }
    }
    return false;
  }
}
