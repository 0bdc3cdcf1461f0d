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

  static final String CAUSE =
      "the instance has reached no node for 60 s,"
          + " and much more of its work has failed or is stuck than before";

  private static final long WINDOW = TimeUnit.SECONDS.toNanos(60);
  private static final long SAMPLE_INTERVAL = TimeUnit.SECONDS.toNanos(1);
  private static final int BAD_MIN = 5;

  /** By so much, the share of bad work must exceed twice the earlier share of failures. */
  private static final double SHARE_MARGIN = 0.05;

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

  /** One thread calls this, every few seconds, with the share that failed before the candidate. */
  boolean isBrokenAndCutOff(Work.Totals totals, double earlierFailures, long now) {
    if (now - samples.get(samples.size() - 1).time() >= SAMPLE_INTERVAL) {
      samples.add(new Sample(now, totals));
    }
    while (samples.size() > 1 && now - samples.get(1).time() >= WINDOW) {
      samples.remove(0);
    }

    Work.Totals before = samples.get(0).totals();
    long all = totals.finished() - before.finished() + totals.stuck();
    long bad = totals.failed() - before.failed() + totals.stuck();
    boolean isWorse = bad >= BAD_MIN && bad > all * (2 * earlierFailures + SHARE_MARGIN);
    return now - silentSince >= WINDOW && all >= Tally.RESULTS_MIN && (2 * bad > all || isWorse);
  }
}
