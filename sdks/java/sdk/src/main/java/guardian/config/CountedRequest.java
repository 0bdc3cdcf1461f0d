package guardian.config;

import java.time.Duration;
import java.util.List;

/**
 * One request, which is counted once as work, once in each signal and once under its route. It
 * connects a web framework to a client, and applications do not need it. It is thread-safe, and
 * ignores all that follows the request's end.
 */
public sealed class CountedRequest extends Call permits Exchange {
  static final Duration SLOW = Duration.ofSeconds(1);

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

  private static final String GRPC_TYPE = "application/grpc";
  private static final String HEALTH_SERVICE = "/grpc.health.v1.Health/";
  private static final int UPGRADED = 101;
  private static final int NOT_STARTED = 0;

  private final Guardian guardian;
  private final Signals signals;
  private final long slowNanos;
  private boolean isTimed;
  private boolean hasEnded;

  /** The status with which the response has started. */
  private int firstStatus = NOT_STARTED;

  CountedRequest(Guardian guardian, long slowNanos, Origin origin, String method, String path) {
    super(
        guardian.changes.routes,
        isHealthCall(origin, path) ? Origin.PROBE : origin,
        method,
        isHealthCall(origin, path) ? HEALTH_SERVICE + "Check" : path);
    this.guardian = guardian;
    signals = guardian.signals;
    this.slowNanos = slowNanos;
  }

  /** Makes a client report its work, also before the first request. */
  public static void enable(Guardian guardian) {
    guardian.signals.work.enable();
  }

  /** Begins to count a request. The path has no query, and a missing header is null. */
  public static CountedRequest begin(
      Guardian guardian, String method, String path, String userAgent, String contentType) {
    var request =
        new CountedRequest(guardian, SLOW.toNanos(), origin(userAgent, contentType), method, path);
    request.start();
    return request;
  }

  /** Runs a part of the request's handling. The flags that it evaluates belong to the request. */
  public final void run(Runnable step) {
    Scope outer = enter();
    try {
      step.run();
    } finally {
      exit(outer);
    }
  }

  /** Notes the pattern that a router has matched, or null. The first pattern wins. */
  public final void match(Object matched) {
    if (matched == null) {
      return;
    }
    String text = matched.toString();
    synchronized (this) {
      if (pattern == null) {
        pattern = text.isEmpty() ? "/" : text;
      }
    }
  }

  /** Notes the start of the response, whose {@code grpc-status} may be null. */
  public final synchronized void respond(int status, String grpcStatus) {
    int first = GrpcStatus.ofResponse(status, grpcStatus);
    if (isWaiting() && first != GrpcStatus.CALLER_LEFT) {
      startResponse(first, ageNanos(), true);
    }
  }

  /** Ends the request with its response, whose {@code grpc-status} may be null. */
  public final synchronized void complete(int status, String grpcStatus) {
    int last = GrpcStatus.ofResponse(status, grpcStatus);
    // Any path may get a refusal or an error from a middleware, so only this shows a method.
    isEarned = grpcStatus != null && last == 200;
    end(last);
  }

  /** Ends the request with an exception, which cuts off a response that has started. */
  public final synchronized void fail() {
    end(500);
  }

  /** Ends a request whose caller has left. It has a result only if its response has started. */
  public final synchronized void leave() {
    end(GrpcStatus.CALLER_LEFT);
  }

  /** Ends a call of which the gRPC server itself gives the code. */
  final synchronized void close(int code) {
    int last = GrpcStatus.toHttp(code);
    isEarned = last != 404;
    end(last);
  }

  static Origin origin(String userAgent, String contentType) {
    if (userAgent != null) {
      for (String probe : PROBES) {
        if (userAgent.startsWith(probe)) {
          return Origin.PROBE;
        }
      }
    }
    // The status of gRPC-Web is usually in the body, so none of its methods would become a route.
    boolean isGrpc =
        contentType != null
            && contentType.startsWith(GRPC_TYPE)
            && !contentType.startsWith("-web", GRPC_TYPE.length());
    return isGrpc ? Origin.GRPC : Origin.HTTP;
  }

  /** A probe is no work, and of the signals it counts only in {@code http}, if it fails. */
  final boolean isWork() {
    return origin != Origin.PROBE;
  }

  final void start() {
    if (isWork()) {
      guardian.changes.closed.noteUse();
      signals.work.start(this);
    }
  }

  @Override
  synchronized void poll() {
    if (isWaiting() && ageNanos() > slowNanos) {
      time(false);
    }
  }

  /** The caller holds the monitor. */
  final boolean hasEnded() {
    return hasEnded;
  }

  /** Returns whether the response is still to start. The caller holds the monitor. */
  final boolean isWaiting() {
    return !hasEnded && firstStatus == NOT_STARTED;
  }

  /** Notes a start that came at some time since the last poll, and so may have been in time. */
  final void noticeResponse(int status) {
    startResponse(status, ageNanos(), false);
  }

  private void startResponse(int status, long ageNanos, boolean isAgeExact) {
    firstStatus = status;
    if (isWork()) {
      time(!isAgeExact || ageNanos <= slowNanos);
      noteDuration(status, ageNanos);
      signals.work.finish(this, Work.Outcome.of(status), ageNanos);
    }
  }

  private void end(int status) {
    if (hasEnded) {
      return;
    }
    hasEnded = true;
    boolean keepsFirst = status == GrpcStatus.CALLER_LEFT || firstStatus == UPGRADED;
    int last = keepsFirst ? firstStatus : status;
    if (last == NOT_STARTED) {
      signals.work.abandon(this);
      return;
    }

    long now = System.nanoTime();
    if (isWork() && firstStatus == NOT_STARTED) {
      noteDuration(last, now - startedAt);
    }
    // Spring gives every unknown path to its handler for static files.
    if (last == 404 && pattern != null && pattern.endsWith("/**")) {
      pattern = null;
    }
    if (last != UPGRADED) {
      routes.count(this, last, now);
    }
    countWork(last, now - startedAt);
  }

  private void countWork(int last, long ageNanos) {
    boolean hasFailed = last >= 500;
    if (!isWork()) {
      if (hasFailed) {
        signals.observe("http", false);
      }
      return;
    }

    synchronized (signals.work) {
      if (firstStatus == NOT_STARTED) {
        startResponse(last, ageNanos, true);
      } else if (hasFailed && firstStatus < 500) {
        signals.work.cutOff();
      }
      signals.observe("http", !hasFailed);
    }
  }

  private void time(boolean isInTime) {
    if (!isTimed) {
      isTimed = true;
      signals.observe("http_slow", isInTime);
    }
  }

  private static boolean isHealthCall(Origin origin, String path) {
    return origin != Origin.HTTP && path.startsWith(HEALTH_SERVICE);
  }
}
