package guardian.config;

/** Counts one job, which has failed unless it says otherwise before the timer is closed. */
final class JobTimer implements AutoCloseable {
  private final Signals signals;
  private final Work.Unit unit = new Work.Unit();
  private boolean hasSucceeded;

  JobTimer(Signals signals) {
    this.signals = signals;
    signals.work.start(unit);
  }

  void succeed() {
    hasSucceeded = true;
  }

  @Override
  public void close() {
    synchronized (signals.work) {
      signals.work.finish(unit, hasSucceeded ? Work.Outcome.GOOD : Work.Outcome.FAILED);
      signals.observe("job", hasSucceeded);
    }
  }
}
