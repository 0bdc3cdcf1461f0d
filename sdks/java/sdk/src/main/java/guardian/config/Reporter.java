package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Sends the reports, one at a time, and then the shutdown or the crash. */
final class Reporter {
  private static final String SDK = "java/0.6.0";
  private static final Duration INTERVAL = Duration.ofSeconds(15);
  private static final long INTERVAL_MS_MIN = 50;
  private static final Duration REQUEST_TIME = Patience.of(Duration.ofSeconds(3));
  private static final Duration CHECK_WAIT = Duration.ofSeconds(1);

  /** The pause after a report that had no room for all used keys. */
  private static final Duration MORE_KEYS_INTERVAL = Duration.ofMillis(500);

  /** Half of the time to close, so that the rest is left for the shutdown report. */
  private static final Duration LAST_REPORT_TIME = Patience.of(Duration.ofMillis(900));

  private final Settings settings;
  private final Transport transport;
  private final Identity identity;
  private final Changes changes;
  private final Work work;
  private final Ledger ledger;
  private final SecretMask mask;
  private final Measures measures;
  private final Backoff backoff = new Backoff();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private String streamNode;
  private String node;
  private String apiKey;
  private boolean hasWarned;
  private long reportedEvents;
  private boolean isCrashReported;
  private boolean hasMoreKeys;
  private volatile String crash;

  /** The end of the time for reports, or null before the stop. */
  private volatile Deadline lastReportEnd;

  Reporter(
      Settings settings, Transport transport, Identity identity, Changes changes, Signals signals) {
    this.settings = settings;
    this.transport = transport;
    this.identity = identity;
    this.changes = changes;
    this.work = signals.work;
    this.ledger = changes.ledger;
    this.mask = changes.mask;
    this.measures = new Measures(signals, changes.routes);
  }

  void run(StateStream stream, HealthMonitor monitor, Supervisor supervisor)
      throws InterruptedException {
    Duration pause = supervisor.failure() == null ? INTERVAL : Duration.ZERO;
    Map<Long, String> reported = Map.of();
    while (stopped.getCount() > 0) {
      boolean isRoutine = !awaitNews(pause) && !hasMoreKeys;
      ledger.expireFailedBinds(isRoutine);
      if (isRoutine && settings.health != null) {
        monitor.checkAndReport();
        ledger.news.await(CHECK_WAIT);
      }
      pause = INTERVAL;
      if (ledger.hasRevision() && stopped.getCount() > 0) {
        reported = ledger.rejectedCandidates();
        ledger.delay.beginReport();
        pause = report(stream.node());
        // Reports that fail are repeated within seconds, so this needs no timer of its own.
        changes.recoverAlone(work, System.nanoTime());
      }
      supervisor.succeeded();
    }

    if (crash != null) {
      reportCrash(stream);
      return;
    }
    // The shutdown report must not overtake a rejection, the last work, a report that was waiting,
    // or the used keys that are due.
    boolean hasNews =
        !reported.equals(ledger.rejectedCandidates())
            || measures.events() != reportedEvents
            || ledger.delay.withholds(ledger.preview())
            || hasDueKeys(stream);
    if (hasNews && ledger.hasRevision()) {
      report(stream.node());
    }
    if (node != null) {
      reportShutdown();
    }
  }

  /** Takes the masked reason of a crash, or null for a shutdown. */
  void stop(String reason) {
    crash = reason;
    lastReportEnd = Deadline.after(reason == null ? LAST_REPORT_TIME : REQUEST_TIME);
    stopped.countDown();
    ledger.news.wake();
  }

  /** Waits until a report is due. Returns false if that is because the pause has ended. */
  private boolean awaitNews(Duration pause) throws InterruptedException {
    Deadline pauseEnd = Deadline.after(pause);
    Deadline due = pauseEnd;
    while (!due.hasPassed() && ledger.news.await(Duration.ofNanos(due.nanosLeft()))) {
      Duration wait = ledger.delay.allowedFor(ledger.preview());
      if (wait.isZero() || stopped.getCount() == 0 || measures.listsRoutes()) {
        return true;
      }
      due = due.within(wait);
    }
    return !due.equals(pauseEnd);
  }

  private boolean hasDueKeys(StateStream stream) {
    return ledger.hasRevision() && !changes.usedKeys.dueFor(stream.node()).keys().isEmpty();
  }

  private void reportCrash(StateStream stream) throws InterruptedException {
    for (int attempt = 0; attempt < settings.servers.size(); attempt++) {
      if (!isCrashReported && ledger.hasRevision()) {
        report(stream.node());
      }
    }
  }

  /** Returns the time until the next report. */
  private Duration report(String connected) throws InterruptedException {
    if (!connected.equals(streamNode)) {
      streamNode = connected;
      node = connected;
    }
    // Each API key has its own instances, so the one of a replaced key would count as lost.
    String streamKey = settings.credential.apiKey();
    if (apiKey != null && !apiKey.equals(streamKey)) {
      reportShutdown();
    }
    apiKey = streamKey;
    ObjectNode body = Json.object().put("boot_id", identity.bootId).put("sdk", SDK);
    settings.labels.forEach(body.putObject("labels")::put);
    settings.keys.forEach(body.putArray("keys")::add);
    settings.prefixes.forEach(body.putArray("prefixes")::add);
    settings.consumers.forEach(body.putArray("consumers")::add);
    boolean isCrash = crash != null;
    if (isCrash) {
      body.put("crash", crash);
    }
    long events = measures.describe(body);
    ObjectNode verdicts = Json.object();
    CompletableFuture<Void> reportDone = ledger.describe(verdicts);
    body.setAll(verdicts);
    UsedKeys.Batch used = changes.usedKeys.dueFor(node);
    used.describe(body, isCrash || lastReportEnd != null);
    hasMoreKeys = false;
    try {
      Duration pause = put(body);
      changes.usedKeys.noteAccepted(used);
      hasMoreKeys = used.hasMore();
      reportDone.complete(null);
      ledger.delay.noteAccepted(verdicts);
      reportedEvents = events;
      isCrashReported = isCrash;
      node = connected;
      hasWarned = false;
      backoff.reset();
      return hasMoreKeys ? MORE_KEYS_INTERVAL : pause;
    } catch (IOException | RuntimeException e) {
      changes.usedKeys.repeat();
      return failed(e);
    }
  }

  private Duration failed(Exception failure) throws InterruptedException {
    String message = mask.reason("cannot report to " + node + ": " + Log.describe(failure));
    if (failure instanceof Problem problem && problem.isFromNode()) {
      changes.isolation.restart(System.nanoTime());
    }

    if (failure instanceof Problem problem && problem.isBusy()) {
      stopped.await(problem.retryAfter.toMillis(), TimeUnit.MILLISECONDS);
    } else if (failure instanceof Problem problem && problem.isFinal()) {
      // The stream logs a credential that is no longer valid.
      if (!hasWarned && problem.status != 401) {
        Log.warn(message);
      }
      hasWarned = true;
      return INTERVAL;
    } else {
      Log.debug(message);
      moveOn();
    }
    return backoff.next();
  }

  private Duration put(JsonNode body) throws IOException, InterruptedException {
    var request = Transport.withBody(transport.request(node, path()), "PUT", body);
    request.header("Guardian-Report-Version", "3"); // It says that the client names its used keys.
    Deadline deadline = lastReportEnd != null ? lastReportEnd : Deadline.after(REQUEST_TIME);
    try (Response response = transport.sendAs(apiKey, node, request, deadline)) {
      response.json(deadline); // The connection is reused only after the end of the body.
      changes.isolation.restart(System.nanoTime());
      changes.routes.ask(
          response.header("Guardian-Routes"), response.header("Guardian-All-Routes"));
      long afterMs = response.number("Guardian-Report-After-Ms", INTERVAL.toMillis());
      return Duration.ofMillis(Math.max(INTERVAL_MS_MIN, Math.min(afterMs, INTERVAL.toMillis())));
    }
  }

  private void reportShutdown() throws InterruptedException {
    for (int attempt = 0; attempt < settings.servers.size(); attempt++) {
      var request = transport.request(node, path() + "?boot_id=" + identity.bootId).DELETE();
      try {
        transport.sendAs(apiKey, node, request, Deadline.after(REQUEST_TIME)).close();
        return;
      } catch (IOException e) {
        Log.debug("cannot say goodbye to " + node);
        moveOn();
      }
    }
  }

  private String path() {
    return "/instances/" + identity.id;
  }

  private void moveOn() {
    node = settings.servers.get((settings.servers.indexOf(node) + 1) % settings.servers.size());
  }
}
