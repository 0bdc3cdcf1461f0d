package guardian.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Owns the threads of an instance: for the stream, the changes, the reports and the health. */
final class WatchingLink implements Link {
  private interface SupervisedTask {
    void run(Supervisor supervisor) throws InterruptedException;
  }

  private final Settings settings;
  private final CacheFile cache;
  private final Changes changes;
  private final Transport transport;
  private final Identity identity;
  private final RouteFile routeFile;
  private final StateStream stream;
  private final Reporter reporter;
  private final List<Supervisor> supervisors = new ArrayList<>();
  private final Thread reading;
  private final Thread applying;
  private final Thread reporting;
  private final Thread checking;
  private final Thread exitHook = Daemons.create("exit", this::exit);
  private final UncaughtErrors uncaught = new UncaughtErrors();
  private volatile boolean isClosed;

  WatchingLink(Settings settings, CacheFile cache, Changes changes, Signals signals) {
    this.settings = settings;
    this.cache = cache;
    this.changes = changes;
    transport = new Transport(settings);
    identity = new Identity(settings);
    routeFile = new RouteFile(settings, identity.id);
    stream = new StateStream(settings, transport, changes, identity.header());
    var monitor = new HealthMonitor(settings, changes);
    reporter = new Reporter(settings, transport, identity, changes, signals);
    supervisors.add(stream.supervisor);
    reading = stream.supervisor.thread(stream::follow);
    applying = supervise("changes", this::apply);
    reporting = supervise("reports", supervisor -> reporter.run(stream, monitor, supervisor));
    checking = supervise("health", monitor::run);
  }

  @Override
  public Optional<String> start() throws InterruptedException {
    reading.start();
    Optional<String> warning = stream.start(cache, this::awaitFirstState);
    routeFile.load(changes.routes, System.nanoTime());
    changes.ledger.expectReports(true);
    reporting.start();
    changes.settle();
    applying.start();
    if (settings.health != null) {
      checking.start();
    }
    uncaught.install();
    Runtime.getRuntime().addShutdownHook(exitHook);
    return warning;
  }

  @Override
  public void requireSelected(String key) {
    settings.requireSelected(key);
  }

  @Override
  public String failure() {
    return supervisors.stream()
        .map(Supervisor::failure)
        .filter(Objects::nonNull)
        .findFirst()
        .orElseGet(stream::failure);
  }

  @Override
  public void crash(String reason) {
    changes.closed.noteClose();
    end(String.valueOf(reason));
  }

  @Override
  public void close() {
    end(uncaught.fatalError());
  }

  private void exit() {
    changes.closed.noteClose();
    close();
  }

  /** Reports the shutdown if the crash is null. */
  private synchronized void end(String crash) {
    if (isClosed) {
      return;
    }
    isClosed = true;
    Deadline end = Deadline.after(CLOSE_TIME);
    reading.interrupt();
    checking.interrupt();
    changes.stop();
    changes.ledger.expectReports(false);
    reporter.stop(crash == null ? null : changes.mask.reason(crash));
    try {
      cache.close(end);
      TimeUnit.NANOSECONDS.timedJoin(reporting, end.nanosLeft());
      if (!changes.bindings.isReentry()) {
        TimeUnit.NANOSECONDS.timedJoin(applying, end.nanosLeft());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    reporting.interrupt();
    transport.close();
    if (crash == null) {
      routeFile.save(changes.routes, System.nanoTime());
    }
    identity.release();
    uncaught.uninstall();
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException ignored) {
      // The JVM is already shutting down.
    }
  }

  private void awaitFirstState() throws InterruptedException {
    stream.awaitAnswer(Deadline.after(settings.timeout));
    stream.awaitGrace();
  }

  private Thread supervise(String name, SupervisedTask task) {
    var supervisor = new Supervisor(name, changes.mask);
    supervisors.add(supervisor);
    return supervisor.thread(() -> task.run(supervisor));
  }

  private void apply(Supervisor supervisor) throws InterruptedException {
    while (!isClosed) {
      changes.settle();
      supervisor.succeeded();
      changes.due.await();
    }
  }
}
