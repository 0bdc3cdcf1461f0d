package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/** Reads the state stream, and moves between the nodes. One thread at a time drives it. */
final class StateStream {
  /** A node that is behind waits for 5 seconds before it answers. */
  private static final Duration ANSWER_TIME = Patience.of(Duration.ofSeconds(8));

  /** How long a stream that a node has accepted may outlast the default timeout. */
  private static final Duration GRACE = Patience.of(Duration.ofSeconds(2));

  /** How long a use of old values waits for a sign of life. */
  private static final Duration SILENCE_MAX = Patience.of(Duration.ofSeconds(1));

  private static final Duration STAY_TIME = Duration.ofSeconds(4);
  private static final Duration STREAM_TIME_MAX = Duration.ofDays(365);

  final Supervisor supervisor;

  /** Completes at the first state, or at a refusal that is final. */
  private final CompletableFuture<Void> answered = new CompletableFuture<>();

  private final Settings settings;
  private final Transport transport;
  private final Changes changes;
  private final String instanceHeader;
  private final Backoff backoff = new Backoff();
  private final Set<String> tried = new HashSet<>();
  private final Set<String> behind = new HashSet<>();
  private final Set<String> leaderless = new HashSet<>();
  private final Set<String> keyless = new HashSet<>();
  private final List<String> order;
  private final NodeFailures failures;
  private int position;
  private String lastId;
  private boolean hasWarned;
  private boolean hasTimedOut;

  /**
   * How long a use of old values waits for the head of a response. The JDK's client does not show
   * the steps before that, so a distant node looks like a silent one until it gets more time.
   */
  private Duration headTime = SILENCE_MAX;

  private volatile State state = State.EMPTY;
  private volatile String connectedNode;
  private volatile String failure;
  private volatile boolean isRefused;

  /** Completes at the end of the last connection that a node has accepted. */
  private volatile CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

  /** Without the header of an instance, each connection ends at its first state or heartbeat. */
  StateStream(Settings settings, Transport transport, Changes changes, String instanceHeader) {
    this.settings = settings;
    this.transport = transport;
    this.changes = changes;
    this.instanceHeader = instanceHeader;
    supervisor = new Supervisor("stream", changes.mask);
    failures = new NodeFailures(settings.servers);
    // With a random order, the clients of a lost node spread over all others.
    order = new ArrayList<>(settings.servers);
    Collections.shuffle(order);
  }

  String node() {
    return connectedNode;
  }

  String failure() {
    return failure;
  }

  void follow() throws InterruptedException {
    forgetLastId();
    while (true) {
      Thread.sleep(attempt(Deadline.after(STREAM_TIME_MAX)).toMillis());
    }
  }

  /** Makes the next connection begin with a full state, because an error may have lost one. */
  void forgetLastId() {
    lastId = null;
  }

  /** Asks one node after another. Returns false if one was silent, or the timeout has passed. */
  boolean revalidate() throws InterruptedException {
    Deadline end = Deadline.after(settings.timeout);
    for (int left = order.size(); left > 0; left--) {
      int asked = position;
      attempt(end);
      if (failure == null) {
        return true;
      }
      position = (asked + 1) % order.size();
      if (hasTimedOut || end.hasPassed()) {
        // After a restore, the nodes need longer than this to say that they are behind the id.
        forgetLastId();
        return false;
      }
    }
    return true;
  }

  /** Waits for the first state or a final refusal, and returns whether it has come. */
  boolean awaitAnswer(Deadline end) throws InterruptedException {
    return await(answered, end);
  }

  /** Waits on while a stream is open. Its node is busy, and stale reads would add load. */
  void awaitGrace() throws InterruptedException {
    await(CompletableFuture.anyOf(answered, ended), Deadline.after(grace()));
  }

  Duration grace() {
    return settings.timeoutIsLimit ? Duration.ZERO : GRACE;
  }

  private static boolean await(CompletableFuture<?> event, Deadline end)
      throws InterruptedException {
    try {
      event.get(end.nanosLeft(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException | ExecutionException e) {
      return false;
    }
  }

  /** Runs the wait for the first state. If none comes, offers another, and returns a warning. */
  Optional<String> start(CacheFile cache, Daemons.Task awaitState) throws InterruptedException {
    if (!settings.timeoutIsLimit) {
      awaitState.run();
      return finishStart(cache, readStale(StaleRead.TIME_MAX));
    }

    // A timeout that the user has set must include the stale read, so that takes its last part.
    Duration half = settings.timeout.dividedBy(2);
    Duration lastPart = half.compareTo(StaleRead.TIME_MAX) < 0 ? half : StaleRead.TIME_MAX;
    var stale = new AtomicReference<Optional<StaleRead.Answer>>(Optional.empty());
    Daemons.Task readInTime =
        () -> {
          awaitAnswer(Deadline.after(settings.timeout.minus(lastPart)));
          stale.set(readStale(lastPart));
        };

    Thread reading = Daemons.create("stale-round", readInTime);
    reading.start();
    try {
      awaitState.run();
      reading.join();
    } finally {
      reading.interrupt();
    }
    return finishStart(cache, stale.get());
  }

  private Optional<StaleRead.Answer> readStale(Duration time) throws InterruptedException {
    return answered.isDone()
        ? Optional.empty()
        : new StaleRead(transport, failures, time).newest(settings.servers, answered);
  }

  private Optional<String> finishStart(CacheFile cache, Optional<StaleRead.Answer> stale) {
    synchronized (this) {
      if (state != State.EMPTY) {
        return Optional.empty();
      }
      if (isRefused) {
        throw new GuardianException("cannot read " + changes.bindings.origin + ": " + failure);
      }
      String cause = failures.describe();
      var fallback = StartFallback.choose(stale, cache, settings.mayStartEmpty, cause);
      publish(fallback.state(), cause);
      return Optional.of(fallback.warning());
    }
  }

  /** Reads from one node, and returns the pause before the next attempt. */
  Duration attempt(Deadline end) throws InterruptedException {
    return attempt(end, end);
  }

  /** A stream that the node has accepted by {@code end} is read until {@code readEnd}. */
  Duration attempt(Deadline end, Deadline readEnd) throws InterruptedException {
    String node = order.get(position);
    // A node that hangs must leave time for the others.
    boolean isHurried = tried.add(node) && state == State.EMPTY || instanceHeader == null;
    Duration share = settings.timeout.dividedBy(settings.servers.size());
    Duration patience = isHurried && share.compareTo(ANSWER_TIME) < 0 ? share : ANSWER_TIME;
    hasTimedOut = false;

    try (Response response =
        isRevalidating()
            ? sendForRefresh(node, end)
            : transport.send(node, request(node), end.within(patience))) {
      ended = new CompletableFuture<>();
      read(node, response, readEnd);
      return Duration.ZERO;
    } catch (Problem problem) {
      failures.add(node, problem);
      refused(node, problem);
      if (problem.isBusy()) {
        return backoff.next().plus(problem.retryAfter);
      }
    } catch (IOException | RuntimeException e) {
      failures.add(node, e);
      hasTimedOut = e instanceof HttpTimeoutException;
      // The end of the caller's time says less than the failure before it.
      if (failure == null || !end.hasPassed()) {
        failed(node, Log.describe(e));
      }
    } finally {
      ended.complete(null);
    }
    position = (position + 1) % settings.servers.size();
    return backoff.next();
  }

  /** Gives the next refresh twice the time that this one has needed, or has waited in vain. */
  private Response sendForRefresh(String node, Deadline end)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    try {
      Response response = transport.send(node, request(node), end.within(headTime));
      planHeadTime(began);
      return response;
    } catch (HttpTimeoutException e) {
      planHeadTime(began);
      throw e;
    }
  }

  private void planHeadTime(long beganNanos) {
    headTime =
        Duration.ofNanos(Math.max(2 * (System.nanoTime() - beganNanos), SILENCE_MAX.toNanos()));
  }

  private boolean isRevalidating() {
    return instanceHeader == null && state != State.EMPTY;
  }

  private Duration silenceMax(long heartbeatMs) {
    return isRevalidating() ? SILENCE_MAX : Duration.ofMillis(2 * heartbeatMs + 3000);
  }

  private HttpRequest.Builder request(String node) throws IOException {
    settings.credential.reload();
    var request = transport.watchRequest(node, "");
    if (instanceHeader != null) {
      request.header("Guardian-Instance", instanceHeader);
    }
    return lastId == null ? request : request.header("Last-Event-ID", lastId);
  }

  private void read(String node, Response response, Deadline end)
      throws IOException, InterruptedException {
    response.requireEventStream();
    long heartbeatMs = response.number("Guardian-Heartbeat-Ms", 15_000);
    var parser = new EventParser();
    var connection = new Connection(node);
    byte[] chunk;
    while ((chunk = response.read(end.within(silenceMax(heartbeatMs)))) != null) {
      for (EventParser.Event event : parser.feed(chunk)) {
        changes.isolation.restart(System.nanoTime());
        if (event.name().equals("state") || event.name().equals("heartbeat")) {
          JsonNode data = Json.parseEnvelope(event.data());
          heartbeatMs = data.path("heartbeat_ms").asLong(heartbeatMs);
          if (connection.take(event, data) && instanceHeader == null) {
            return;
          }
        }
      }
    }
    throw new IOException("the stream has ended");
  }

  private synchronized void publish(State next, String cause) {
    failure = cause;
    state = next;
    changes.offer(next);
    answered.complete(null);
  }

  private synchronized void refused(String node, Problem problem) {
    boolean isFinal = problem.isFinal();
    hasWarned |= isFinal;
    failed(node, problem.getMessage());
    if (problem.code.equals("behind") && isLast(behind, node)) {
      lastId = null;
    }
    if (isFinal && !isRefused) {
      isRefused = true;
      answered.complete(null);
      if (state != State.EMPTY) {
        Log.warn("keeping only the stable configs: " + failure);
        changes.offer(state.withoutCandidates());
      }
    }
  }

  private void failed(String node, String cause) {
    changes.flags.noteLeader(false);
    // A single failure is routine: streams end with their token, and nodes restart.
    boolean isOutage = failure != null && state != State.EMPTY;
    failure = changes.mask.reason(node + ": " + cause);
    if (isOutage && !hasWarned) {
      hasWarned = true;
      Log.warn("disconnected, and trying again: " + failure);
    } else if (!hasWarned) {
      Log.debug(failure);
    }
  }

  /** Adds a node to a set, and returns whether all are in it. */
  private boolean isLast(Set<String> nodes, String node) {
    nodes.add(node);
    return nodes.size() == settings.servers.size();
  }

  /** Takes the events of one response. */
  private final class Connection {
    private final String node;
    private final Deadline stay = Deadline.after(STAY_TIME);
    private StateAssembler parts;
    private boolean isEstablished;

    Connection(String node) {
      this.node = node;
    }

    /** Returns whether the event has completed or confirmed a state. */
    boolean take(EventParser.Event event, JsonNode data) throws IOException {
      State next = event.name().equals("state") ? assemble(data) : confirm(data);
      if (next == null) {
        return false;
      }
      if (stay.hasPassed() || !Objects.equals(lastId, event.id())) {
        backoff.reset();
      }
      lastId = event.id() != null && event.id().matches("[ -~]+") ? event.id() : lastId;
      connectedNode = node;
      isRefused = false;
      hasWarned = false;
      behind.clear();
      supervisor.succeeded();
      changes.flags.noteLeader(!data.path("leaderless").asBoolean());
      publish(next, null);
      if (!isEstablished) {
        isEstablished = true;
        changes.ledger.delay.noteStream();
        changes.usedKeys.noteStream();
        changes.ledger.news.wake();
      }
      if (!data.path("leaderless").asBoolean()) {
        leaderless.clear();
      } else if (settings.servers.size() > 1 && (leaderless.add(node) || stay.hasPassed())) {
        throw new IOException("the node has no leader");
      }
      return true;
    }

    private State confirm(JsonNode heartbeat) throws IOException {
      long revision = StateAssembler.number(heartbeat, "revision");
      return lastId == null || parts != null ? null : state.at(revision);
    }

    private State assemble(JsonNode part) throws IOException {
      if (parts == null) {
        parts = new StateAssembler(state);
      }
      parts.add(part);
      if (part.path("more").asBoolean()) {
        return null;
      }
      if (!parts.needsOtherNode()) {
        keyless.clear();
      } else if (!keyless.contains(node) && !isLast(keyless, node)) {
        throw new IOException("the node lacks the key of a secret value");
      }
      State complete = parts.finish(Status.Source.CLUSTER);
      changes.ledger.delay.noteState(complete, part.path("report_within_ms"));
      parts = null;
      return complete;
    }
  }
}
