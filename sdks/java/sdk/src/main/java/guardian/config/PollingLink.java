package guardian.config;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Revalidates old values on the thread that uses them. Other threads read on meanwhile. */
final class PollingLink implements Link {
  private static final Duration PAUSE_FIRST = Duration.ofSeconds(30);
  private static final Duration PAUSE_MAX = Duration.ofMinutes(2);

  private final Settings settings;
  private final CacheFile cache;
  private final Changes changes;
  private final Transport transport;
  private final StateStream stream;
  private final Supervisor supervisor;
  private final AtomicBoolean isPolling = new AtomicBoolean();

  /** By the wall clock, because the steady one may stand still while a sandbox is frozen. */
  private volatile long polledAtMs;

  /** How long no use waits, because a node was silent. */
  private volatile long pauseMs;

  private long nextPauseMs = PAUSE_FIRST.toMillis();
  private volatile boolean isClosed;

  PollingLink(Settings settings, CacheFile cache, Changes changes) {
    this.settings = settings;
    this.cache = cache;
    this.changes = changes;
    transport = new Transport(settings);
    stream = new StateStream(settings, transport, changes, null);
    supervisor = new Supervisor("refresh", changes.mask);
  }

  @Override
  public Optional<String> start() throws InterruptedException {
    Optional<String> warning = stream.start(cache, this::pollFirstState);
    changes.settle();
    polledAtMs = System.currentTimeMillis();
    return warning;
  }

  private void pollFirstState() throws InterruptedException {
    Deadline end = Deadline.after(settings.timeout);
    Deadline graceEnd = Deadline.after(settings.timeout.plus(stream.grace()));
    Duration pause = Duration.ZERO;
    while (!stream.awaitAnswer(end.within(pause)) && !end.hasPassed()) {
      pause = stream.attempt(end, graceEnd);
    }
  }

  @Override
  public void refresh() {
    long ageMs = Math.abs(System.currentTimeMillis() - polledAtMs);
    if (ageMs < settings.maxAge.toMillis()) {
      return;
    }
    changes.closed.noteUse();
    if (ageMs < pauseMs || isClosed || changes.bindings.isReentry() || isPolling.getAndSet(true)) {
      return;
    }

    try {
      planPause(stream.revalidate());
      changes.settle();
      supervisor.succeeded();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      supervisor.failed(e);
      stream.forgetLastId();
    } finally {
      polledAtMs = System.currentTimeMillis();
      isPolling.set(false);
    }
  }

  private void planPause(boolean wasAnswered) {
    if (stream.failure() == null) {
      nextPauseMs = PAUSE_FIRST.toMillis();
    }
    pauseMs = wasAnswered ? 0 : nextPauseMs;
    if (!wasAnswered) {
      nextPauseMs = Math.min(2 * nextPauseMs, PAUSE_MAX.toMillis());
    }
  }

  @Override
  public void requireSelected(String key) {
    settings.requireSelected(key);
  }

  @Override
  public String failure() {
    return Settings.first(supervisor.failure(), stream.failure());
  }

  @Override
  public void close() {
    isClosed = true;
    transport.close();
    try {
      cache.close(Deadline.after(CLOSE_TIME));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
