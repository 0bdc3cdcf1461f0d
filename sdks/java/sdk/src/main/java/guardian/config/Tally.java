package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The results and the runs of one route or variant. Times are nanoseconds of a steady clock. */
final class Tally {
  enum Kind {
    SUCCESS("successes"),
    REDIRECT("redirects"),
    CLIENT_ERROR("client_errors"),
    FAILURE("failures");

    private static final List<Kind> ALL = List.of(values());

    private final String member;

    Kind(String member) {
      this.member = member;
    }

    static Kind of(int status) {
      if (status < 300 || status == 304) {
        return SUCCESS;
      }
      return status < 400 ? REDIRECT : status < 500 ? CLIENT_ERROR : FAILURE;
    }

    boolean isBelow400() {
      return this == SUCCESS || this == REDIRECT;
    }
  }

  /** The status of a call, and the bucket of its duration or {@link Work#NO_BUCKET}. */
  record Result(int status, int bucket) {
    Kind kind() {
      return Kind.of(status);
    }
  }

  /** The results by kind, and the time that they cover. */
  record Past(long[] counts, long elapsed) {
    long of(Kind kind) {
      return counts[kind.ordinal()];
    }

    long total() {
      return Arrays.stream(counts).sum();
    }
  }

  /** The latest results in a row that are of one kind. */
  static final class Run {
    private static final double UNLIKELY = Math.log(0.1);
    private static final double SUSPICIOUS = Math.log(0.02);

    private final Kind kind;
    private final Past past;
    private long results;
    private long beganAt;
    private long lastAt;

    private Run(Kind kind, Past past) {
      this.kind = kind;
      this.past = past;
    }

    long beganAt() {
      return beganAt;
    }

    /** The chance itself would be 0 for all long runs. */
    double logChance() {
      return results * Math.log((past.of(kind) + 1.0) / (past.total() + 2.0));
    }

    boolean isUnlikely() {
      return results >= 2 && hasOtherPast() && logChance() < UNLIKELY;
    }

    private boolean hasOtherPast() {
      return past.total() > past.of(kind);
    }

    private void extend(long now) {
      // The first results may be usual errors from before a change, and must not hide its run.
      if (results < 2 || hasOtherPast() && logChance() >= SUSPICIOUS) {
        beganAt = now;
      }
      results++;
      lastAt = now;
    }
  }

  static final int RESULTS_MIN = 5;
  static final long MEMORY = TimeUnit.MINUTES.toNanos(30);

  private static final long PERIOD = MEMORY / 2;
  private static final long REPAIR_TIME = TimeUnit.MINUTES.toNanos(1);

  final RouteKey key;
  final RouteTotals totals = new RouteTotals();

  private final long firstAt;
  private final long[] older = new long[Kind.ALL.size()];
  private final long[] newer = new long[Kind.ALL.size()];
  private long newerSince;
  private long lastAt;

  // Each is null while there is no such run.
  private Run failures;
  private Run refusals;

  Tally(RouteKey key, long now) {
    this.key = key;
    firstAt = now;
    newerSince = now;
    lastAt = now;
  }

  /**
   * Counts a result.
   *
   * @param changedAt when the running configs last changed
   * @param route for a variant, the route of the call, before it has counted this result; otherwise
   *     null
   */
  void add(Result result, long now, long changedAt, Tally route) {
    Kind kind = result.kind();
    advance(now);
    boolean isAfterChange = now <= changedAt + REPAIR_TIME;
    if (failures != null && kind != Kind.FAILURE) {
      end(failures, isAfterChange);
      failures = null;
    }
    if (refusals != null && kind != Kind.FAILURE && kind != refusals.kind) {
      end(refusals, isAfterChange);
      refusals = null;
    }

    if (kind == Kind.FAILURE) {
      failures = extend(failures, kind, now, route);
    } else if (kind != Kind.SUCCESS && route == null) {
      refusals = extend(refusals, kind, now, null);
    }
    newer[kind.ordinal()]++;
    totals.add(result);
    lastAt = now;
  }

  Past past(long now) {
    advance(now);
    long[] counts = new long[newer.length];
    Arrays.setAll(counts, index -> older[index] + newer[index]);
    return new Past(counts, now - Math.max(firstAt, newerSince - PERIOD));
  }

  List<Run> runs() {
    return Stream.of(failures, refusals).filter(Objects::nonNull).toList();
  }

  long lastAt() {
    return lastAt;
  }

  boolean isIdle(long now) {
    return now - lastAt >= MEMORY;
  }

  void dropRuns(long since) {
    failures = keepIfOlder(failures, since);
    refusals = keepIfOlder(refusals, since);
  }

  /** Returns the item of a report for one of its runs, or for the present if that is null. */
  ObjectNode item(Run run, long now) {
    ObjectNode item = Json.object().put("name", key.name());
    if (key.flag() != null) {
      item.put("flag", key.flag()).put("variant", key.variant());
    }
    item.put("last_call_ms", millis(now - lastAt));

    Past past = run == null ? past(now) : run.past;
    ObjectNode counts = item.putObject("past").put("elapsed_ms", millis(past.elapsed()));
    Kind.ALL.forEach(kind -> counts.put(kind.member, past.of(kind)));
    if (run != null) {
      item.putObject("run")
          .put("kind", run.kind.name().toLowerCase(Locale.ROOT))
          .put("results", run.results)
          .put("began_ms", millis(now - run.beganAt))
          .put("last_ms", millis(now - run.lastAt));
    }
    return item;
  }

  void write(RouteFile.Output out) throws IOException {
    key.write(out);
    out.writeTime(firstAt);
    out.writeTime(newerSince);
    out.writeTime(lastAt);
    out.writeCounts(older);
    out.writeCounts(newer);
    totals.write(out);
    out.writeEach(
        runs(),
        run -> {
          out.writeByte(run.kind.ordinal());
          out.writeCounts(run.past.counts());
          out.writeLong(run.past.elapsed());
          out.writeLong(run.results);
          out.writeTime(run.beganAt);
          out.writeTime(run.lastAt);
        });
  }

  static Tally read(RouteFile.Input in) throws IOException {
    var tally = new Tally(RouteKey.read(in), in.readTime());
    tally.newerSince = in.readTime();
    tally.lastAt = in.readTime();
    in.readCounts(tally.older);
    in.readCounts(tally.newer);
    tally.totals.read(in);
    in.readEach(() -> tally.readRun(in));
    return tally;
  }

  private void readRun(RouteFile.Input in) throws IOException {
    Kind kind = Kind.ALL.get(in.readByte());
    long[] counts = new long[newer.length];
    in.readCounts(counts);
    var run = new Run(kind, new Past(counts, in.readLong()));
    run.results = in.readLong();
    run.beganAt = in.readTime();
    run.lastAt = in.readTime();
    if (kind == Kind.FAILURE) {
      failures = run;
    } else {
      refusals = run;
    }
  }

  private void advance(long now) {
    if (now - newerSince < PERIOD) {
      return;
    }
    long periods = (now - newerSince) / PERIOD;
    Arrays.setAll(older, index -> periods == 1 ? newer[index] : 0);
    Arrays.fill(newer, 0);
    newerSince += periods * PERIOD;
  }

  private Run extend(Run run, Kind kind, long now, Tally route) {
    if (run == null) {
      Past own = past(now);
      run = new Run(kind, route != null && own.total() < RESULTS_MIN ? route.past(now) : own);
    }
    run.extend(now);
    return run;
  }

  /** A change that ends a long run has repaired the route, and the run is no usual result. */
  private void end(Run run, boolean isAfterChange) {
    if (isAfterChange && run.results >= RESULTS_MIN && run.isUnlikely()) {
      subtract(run);
    }
  }

  private Run keepIfOlder(Run run, long since) {
    if (run == null || run.beganAt < since) {
      return run;
    }
    if (run.isUnlikely()) {
      subtract(run);
    }
    return null;
  }

  private void subtract(Run run) {
    int index = run.kind.ordinal();
    long fromNewer = Math.min(newer[index], run.results);
    newer[index] -= fromNewer;
    older[index] = Math.max(0, older[index] - (run.results - fromNewer));
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }
}
