package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Arrays;

/**
 * All results of a route since its first call. A node compares their growth between instances, so
 * none is subtracted.
 */
final class RouteTotals {
  /** By kind. The client errors include the throttled calls. */
  private final long[] results = new long[Tally.Kind.values().length];

  private final long[] durations = new long[Work.BUCKETS];
  private long throttled;

  void add(Tally.Result result) {
    results[result.kind().ordinal()]++;
    if (result.status() == 429) {
      throttled++;
    }
    if (result.kind().isBelow400() && result.bucket() != Work.NO_BUCKET) {
      durations[result.bucket()]++;
    }
  }

  /** Fills in the member {@code counts} of an item. */
  void describe(ObjectNode counts) {
    counts.put("successes", of(Tally.Kind.SUCCESS)).put("redirects", of(Tally.Kind.REDIRECT));
    counts.put("client_errors", of(Tally.Kind.CLIENT_ERROR) - throttled);
    counts.put("throttled", throttled).put("failures", of(Tally.Kind.FAILURE));

    int end = durations.length;
    while (end > 0 && durations[end - 1] == 0) {
      end--;
    }
    Arrays.stream(durations, 0, end).forEach(counts.putArray("durations")::add);
  }

  void write(RouteFile.Output out) throws IOException {
    out.writeCounts(results);
    out.writeCounts(durations);
    out.writeLong(throttled);
  }

  void read(RouteFile.Input in) throws IOException {
    in.readCounts(results);
    in.readCounts(durations);
    throttled = in.readLong();
  }

  private long of(Tally.Kind kind) {
    return results[kind.ordinal()];
  }
}
