package guardian.config;

import java.util.Objects;

/**
 * Counts one job, which has failed unless it says otherwise before the timer is closed. The thread
 * that creates the timer must close it.
 */
final class JobTimer implements AutoCloseable {
  private final Signals signals;
  private final Call call;
  private final Call.Scope outer;
  private boolean hasSucceeded;

  JobTimer(Guardian guardian, String name) {
    guardian.changes.closed.noteUse();
    signals = guardian.signals;
    call =
        new Call(
            guardian.changes.routes, Call.Origin.JOB, "", Objects.requireNonNullElse(name, ""));
    signals.work.start(call);
    outer = call.enter();
  }

  void succeed() {
    hasSucceeded = true;
  }

  @Override
  public void close() {
    Call.exit(outer);
    int status = hasSucceeded ? 200 : 500;
    long now = System.nanoTime();
    call.noteDuration(status, now - call.startedAt);
    call.routes.count(call, status, now);
    synchronized (signals.work) {
      signals.work.finish(call, Work.Outcome.of(status), now - call.startedAt);
      signals.observe("job", hasSucceeded);
    }
  }
}
