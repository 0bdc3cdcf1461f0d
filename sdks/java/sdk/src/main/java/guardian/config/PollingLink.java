package guardian.config;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Revalidates old values on the thread that uses them. Other threads read on meanwhile. */
final class PollingLink implements Link {
  private final Settings settings;
  private final CacheFile cache;
  private final Changes changes;
  private final Transport transport;
  private final StateStream stream;
  private final AtomicBoolean isPolling = new AtomicBoolean();

  /** By the wall clock, because the steady one may stand still while a sandbox is frozen. */
  private volatile long polledAtMs;

  private volatile boolean isClosed;

  PollingLink(Settings settings, CacheFile cache, Changes changes) {
    this.settings = settings;
    this.cache = cache;
    this.changes = changes;
    transport = new Transport(settings);
    stream = new StateStream(settings, transport, changes, null);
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
    boolean isFresh =
        Math.abs(System.currentTimeMillis() - polledAtMs) < settings.maxAge.toMillis();
    if (isFresh || isClosed || changes.bindings.isReentry() || isPolling.getAndSet(true)) {
      return;
    }
    try {
      Deadline end = Deadline.after(settings.timeout);
      int attempts = 0;
      do {
        stream.attempt(end);
      } while (failure() != null && ++attempts < settings.servers.size() && !end.hasPassed());
      changes.settle();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      polledAtMs = System.currentTimeMillis();
      isPolling.set(false);
    }
  }

  @Override
  public void requireSelected(String key) {
    settings.requireSelected(key);
  }

  @Override
  public String failure() {
    return stream.failure();
  }

  @Override
  public void close() {
    isClosed = true;
    transport.close();
  }
}
