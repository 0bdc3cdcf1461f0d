package guardian.config;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Calls the application's health check, one call at a time. */
final class HealthMonitor {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration EXPENSIVE_INTERVAL = Duration.ofSeconds(10);

  /** Near the end of a stage, the server asks for several reports a second. */
  private static final Duration EXPENSIVE_REST = Duration.ofSeconds(2);

  private static final Duration CALL_TIME = Patience.of(Duration.ofSeconds(10));

  private final Guardian.HealthCheck check;
  private final boolean isExpensive;
  private final Changes changes;
  private final Ledger ledger;
  private final AtomicBoolean isReportDue = new AtomicBoolean();
  private volatile Deadline rest = Deadline.after(Duration.ZERO);

  HealthMonitor(Settings settings, Changes changes) {
    check = settings.health;
    isExpensive = settings.isHealthExpensive;
    this.changes = changes;
    ledger = changes.ledger;
  }

  void checkAndReport() {
    if (isExpensive && !rest.hasPassed()) {
      ledger.news.wake();
      return;
    }
    isReportDue.set(true);
    ledger.checkDue.wake();
  }

  void run(Supervisor supervisor) throws InterruptedException {
    ExecutorService caller =
        Executors.newSingleThreadExecutor(task -> Daemons.create("health-check", task::run));
    try {
      while (true) {
        ledger.checkDue.await(isExpensive ? EXPENSIVE_INTERVAL : INTERVAL);
        boolean reports = isReportDue.getAndSet(false);
        call(caller);
        supervisor.succeeded();
        rest = Deadline.after(EXPENSIVE_REST);
        if (reports) {
          ledger.news.wake();
        }
      }
    } finally {
      caller.shutdown();
    }
  }

  private void call(ExecutorService caller) throws InterruptedException {
    Ledger.Check began = ledger.beginCheck();
    Future<?> call =
        caller.submit(() -> {
          check.check();
          return null;
        });
    try {
      call.get(CALL_TIME.toSeconds(), TimeUnit.SECONDS);
      ledger.passed(began);
    } catch (ExecutionException e) {
      failed(began, Log.describe(e.getCause()));
    } catch (TimeoutException e) {
      call.cancel(true);
      failed(began, "the health check did not return within " + CALL_TIME.toSeconds() + " s");
    }
  }

  private void failed(Ledger.Check began, String cause) {
    ledger.failed(began, changes.mask.reason(cause));
    changes.due.wake();
  }
}
