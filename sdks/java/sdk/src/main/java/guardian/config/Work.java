package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Counts requests and jobs. Whoever holds its monitor sees and leaves consistent counters. */
final class Work {
  enum Outcome {
    GOOD,
    CLIENT_ERROR,
    THROTTLED,
    FAILED;

    static Outcome of(int status) {
      if (status >= 500) {
        return FAILED;
      }
      if (status == 429) {
        return THROTTLED;
      }
      return status >= 400 ? CLIENT_ERROR : GOOD;
    }
  }

  /** A request or a job. */
  static class Unit {
    final long startedAt = System.nanoTime();

    /** The bucket in which the work counts its duration, if it does. */
    int bucket = NO_BUCKET;

    final long ageNanos() {
      return System.nanoTime() - startedAt;
    }

    /** Notes how the unit finishes. Its route is counted before the work, and needs the bucket. */
    final void noteDuration(int status, long ageNanos) {
      bucket = Outcome.of(status) == Outcome.GOOD ? bucket(ageNanos) : NO_BUCKET;
    }

    /** Counts what has happened to open work without a notification. */
    void poll() {}
  }

  /** The work that has finished and failed since the start, and that which is stuck now. */
  record Totals(long finished, long failed, long stuck) {}

  private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long[] BOUNDS_MS = {
    5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1000, 1500, 2000, 3000, 5000, 7000,
    10_000, 15_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000
  };

  static final int BUCKETS = BOUNDS_MS.length + 1;
  static final int NO_BUCKET = -1;

  /** The oldest comes first. */
  private final Set<Unit> open = new LinkedHashSet<>();

  private final long[] durations = new long[BUCKETS];
  private boolean isEnabled;
  private long started;
  private long finished;
  private long failed;
  private long clientErrors;
  private long throttled;

  synchronized void enable() {
    isEnabled = true;
  }

  synchronized void start(Unit unit) {
    isEnabled = true;
    started++;
    open.add(unit);
  }

  synchronized void finish(Unit unit, Outcome outcome, long ageNanos) {
    open.remove(unit);
    finished++;
    switch (outcome) {
      case GOOD -> durations[bucket(ageNanos)]++;
      case CLIENT_ERROR -> clientErrors++;
      case THROTTLED -> throttled++;
      case FAILED -> failed++;
    }
  }

  /** Forgets a request whose caller left before the response started. */
  synchronized void abandon(Unit unit) {
    open.remove(unit);
  }

  /** Counts the failure of a response that had started. */
  synchronized void cutOff() {
    failed++;
  }

  /** The caller must not hold the monitor, because units take their own one first. */
  void poll() {
    openUnits().forEach(Unit::poll);
  }

  /** Returns a number that grows whenever a counter does. */
  synchronized long events() {
    return started + finished + failed;
  }

  synchronized long finished() {
    return finished;
  }

  synchronized Totals totals(long now) {
    long stuck = open.stream().filter(unit -> now - unit.startedAt >= STUCK_NANOS).count();
    return new Totals(finished, failed, stuck);
  }

  synchronized void describe(ObjectNode measures) {
    if (!isEnabled) {
      return;
    }
    long oldestNanos = open.isEmpty() ? 0 : open.iterator().next().ageNanos();
    ObjectNode work = measures.putObject("work");
    work.put("started", started).put("finished", finished).put("failed", failed);
    work.put("client_errors", clientErrors).put("throttled", throttled);
    work.put("oldest_open_ms", TimeUnit.NANOSECONDS.toMillis(oldestNanos));
    Arrays.stream(durations).forEach(work.putArray("durations")::add);
  }

  private synchronized List<Unit> openUnits() {
    return List.copyOf(open);
  }

  private static int bucket(long nanos) {
    int index = 0;
    while (index < BOUNDS_MS.length && nanos > TimeUnit.MILLISECONDS.toNanos(BOUNDS_MS[index])) {
      index++;
    }
    return index;
  }
}
