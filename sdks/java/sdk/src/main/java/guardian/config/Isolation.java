package guardian.config;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Notices that an instance both fails and reaches no node, so that no abort can help it. It takes
 * times as nanoseconds of a steady clock.
 */
final class Isolation {
  private record Sample(long time, Work.Totals totals) {}

  static final String CAUSE = "most work has failed, and the client has reached no node for 60 s";

  private static final long WINDOW = TimeUnit.SECONDS.toNanos(60);
  private static final long SAMPLE_INTERVAL = TimeUnit.SECONDS.toNanos(1);

  /** The first is the newest that is older than the window, if there is one. */
  private final List<Sample> samples = new ArrayList<>();

  private volatile long silentSince;

  Isolation(long now) {
    silentSince = now;
    samples.add(new Sample(now, new Work.Totals(0, 0, 0)));
  }

  /** Begins the time without a node anew. */
  void restart(long now) {
    silentSince = now;
  }

  /** One thread calls this, every few seconds. */
  boolean isBrokenAndCutOff(Work.Totals totals, long now) {
    if (now - samples.get(samples.size() - 1).time() >= SAMPLE_INTERVAL) {
      samples.add(new Sample(now, totals));
    }
    while (samples.size() > 1 && now - samples.get(1).time() >= WINDOW) {
      samples.remove(0);
    }

    Work.Totals before = samples.get(0).totals();
    long all = totals.finished() - before.finished() + totals.stuck();
    long bad = totals.failed() - before.failed() + totals.stuck();
    return now - silentSince >= WINDOW && all >= Tally.RESULTS_MIN && 2 * bad > all;
  }
}
