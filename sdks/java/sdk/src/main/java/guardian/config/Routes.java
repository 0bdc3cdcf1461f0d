package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The counts of all routes and variants of an instance, and what changes mean for them. It does no
 * I/O, and takes times as nanoseconds of a steady clock. The rules are in {@code
 * sdks/conformance/routes.md}.
 */
final class Routes {
  /** A candidate, and the share of the work that failed before it. */
  record Suspect(long id, double earlierFailures) {}

  /** It is inherited until this process has taken it too. */
  private record Candidate(
      long takenAt, Set<String> flags, double earlierFailures, boolean isInherited) {}

  /** Without a run, it stands for the present counts. */
  private record Item(Tally tally, Tally.Run run) {}

  /** Long ago, but with room for sums. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private static final RouteKey ALL_REQUESTS = new RouteKey("*");
  private static final int VARIANTS_MAX = 200;
  private static final int UNLIKELY_ITEMS_MAX = 8;
  private static final int ASKED_MAX = 16;
  private static final int RECENT_MAX = 100;
  private static final long WATCH_TIME = TimeUnit.MINUTES.toNanos(15);

  final RouteIndex index = new RouteIndex();

  private final Map<RouteKey, Tally> variants = new LinkedHashMap<>();
  private final Map<String, Long> flagsChangedAt = new HashMap<>();

  /** In the order in which they were taken. */
  private final Map<Long, Candidate> candidates = new LinkedHashMap<>();

  private final List<Long> asked = new ArrayList<>();
  private boolean isAskedForAll;

  /** It is null before the first request. */
  private Tally all;

  private long changedAt = NEVER;
  private long latest = NEVER;

  /** The end of each flag's watch. The map is replaced, so that evaluations need no lock. */
  private volatile Map<String, Long> watches = Map.of();

  synchronized void count(Call call, int status, long time) {
    long now = advance(time);
    var result = new Tally.Result(status, call.bucket);
    Tally route = index.find(call, result, now);
    boolean isRequest = call.origin == Call.Origin.HTTP || call.origin == Call.Origin.GRPC;
    boolean countsInAll = isRequest && (route != null || status != 404);
    if (countsInAll && all == null) {
      all = new Tally(ALL_REQUESTS, now);
    }

    // The variants come first, because a run of theirs may keep the route's past without this call.
    if (route != null) {
      addVariants(route.key, call, result, now, route);
    }
    if (countsInAll) {
      // With the past of all requests, a route that has always failed would blame its flag.
      addVariants(ALL_REQUESTS, call, result, now, route != null ? route : all);
      all.add(result, now, changedAt, null);
    }
    if (route != null) {
      route.add(result, now, changedAt, null);
    }
  }

  /** Returns when the watch of a flag ends. */
  long watchEnd(String flag) {
    Long end = watches.get(flag); // A default would be boxed in every evaluation.
    return end == null ? NEVER : end;
  }

  /** Notes that the running configs change, and which of them are flags. */
  synchronized void noteChange(Set<String> flags, long time) {
    changedAt = advance(time);
    flags.forEach(flag -> flagsChangedAt.put(flag, changedAt));
    updateWatches(changedAt);
  }

  /** Returns false if a predecessor has run the candidate, which then is no change. */
  synchronized boolean take(long id, Set<String> flags, long time) {
    long now = advance(time);
    Candidate earlier = candidates.remove(id);
    boolean isNew = earlier == null || !earlier.isInherited();
    candidates.put(
        id,
        isNew
            ? new Candidate(now, flags, failureShare(now), false)
            : new Candidate(earlier.takenAt(), flags, earlier.earlierFailures(), false));
    updateWatches(now);
    return isNew;
  }

  /** Notes that a candidate has become stable, so that its runs stay. */
  synchronized void promote(long id) {
    candidates.remove(id);
  }

  /** Drops the runs that a candidate may have caused, so that they excuse no later change. */
  synchronized void dropRuns(long id) {
    Candidate candidate = candidates.get(id);
    if (candidate != null) {
      Stream.concat(entries(), index.unearned().stream())
          .forEach(tally -> tally.dropRuns(candidate.takenAt()));
    }
  }

  /**
   * Ends all other candidates. Only a state of the cluster shows that an inherited one has ended.
   */
  synchronized void keepOnly(Set<Long> running, boolean isFromCluster, long time) {
    for (long id : List.copyOf(candidates.keySet())) {
      if (!running.contains(id) && (isFromCluster || !candidates.get(id).isInherited())) {
        dropRuns(id);
        candidates.remove(id);
      }
    }
    updateWatches(advance(time));
  }

  /** Returns the newest candidate, if most work succeeded before it. */
  synchronized Optional<Suspect> suspect() {
    return candidates.keySet().stream()
        .filter(id -> !candidates.get(id).isInherited())
        .reduce((older, newer) -> newer)
        .map(id -> new Suspect(id, candidates.get(id).earlierFailures()))
        .filter(suspect -> suspect.earlierFailures() < 0.5);
  }

  /** Takes {@code Guardian-Routes} and {@code Guardian-All-Routes}. A missing header is empty. */
  synchronized void ask(String header, String allHeader) {
    isAskedForAll = allHeader.equals("true");
    asked.clear();
    Arrays.stream(header.split(","))
        .map(String::strip)
        .filter(number -> number.matches("\\d{1,10}"))
        .map(Long::valueOf)
        .filter(number -> number < 1L << Integer.SIZE)
        .distinct()
        .limit(ASKED_MAX)
        .forEach(asked::add);
  }

  /** Returns the member {@code routes} of a report. */
  synchronized ObjectNode describe(long time) {
    long now = advance(time);
    updateWatches(now);
    Set<Item> items = new LinkedHashSet<>(unlikelyRuns(now));
    ObjectNode routes = Json.object();

    var byNumber = new HashMap<Long, Tally>();
    if (!asked.isEmpty()) {
      entries().forEach(tally -> byNumber.putIfAbsent(tally.key.number(), tally));
    }
    for (long number : asked) {
      Tally tally = byNumber.get(number);
      if (tally == null) {
        routes.withArray("/unknown").add(number);
      } else {
        items.addAll(itemsOf(tally));
      }
    }
    if (isAskedForAll) {
      calledLast(now).forEach(tally -> items.addAll(itemsOf(tally)));
    }

    for (Item item : items) {
      ObjectNode listed = item.tally().item(item.run(), now);
      if (isAskedForAll) {
        item.tally().totals.describe(listed.putObject("counts"));
      }
      routes.withArray("/items").add(listed);
    }
    return routes;
  }

  synchronized boolean isEmpty() {
    return entries().findAny().isEmpty();
  }

  /** Returns the entries that a report may list. The caller holds the monitor. */
  Stream<Tally> entries() {
    return Stream.of(Stream.ofNullable(all), index.routes().stream(), variants.values().stream())
        .flatMap(table -> table);
  }

  synchronized void write(RouteFile.Output out) throws IOException {
    index.write(out);
    out.writeEach(Stream.ofNullable(all).toList(), tally -> tally.write(out));
    out.writeEach(variants.values(), tally -> tally.write(out));
    out.writeEach(asked, out::writeLong);
    out.writeBoolean(isAskedForAll);

    out.writeTime(changedAt);
    out.writeEach(
        flagsChangedAt.keySet(),
        flag -> {
          out.writeUTF(flag);
          out.writeTime(flagsChangedAt.get(flag));
        });
    out.writeEach(
        candidates.keySet(),
        id -> {
          out.writeLong(id);
          out.writeTime(candidates.get(id).takenAt());
          out.writeDouble(candidates.get(id).earlierFailures());
          out.writeEach(candidates.get(id).flags(), out::writeUTF);
        });
  }

  /** Continues the counts of a predecessor. Nothing may have been counted yet. */
  synchronized void read(RouteFile.Input in, long time) throws IOException {
    index.read(in);
    in.readEach(() -> all = Tally.read(in));
    in.readEach(() -> {
      Tally tally = Tally.read(in);
      variants.put(tally.key, tally);
    });
    in.readEach(() -> asked.add(in.readLong()));
    isAskedForAll = in.readBoolean();

    changedAt = in.readTime();
    in.readEach(() -> flagsChangedAt.put(in.readUTF(), in.readTime()));
    in.readEach(() -> candidates.put(in.readLong(), readCandidate(in)));
    updateWatches(advance(time));
  }

  private static Candidate readCandidate(RouteFile.Input in) throws IOException {
    long takenAt = in.readTime();
    double earlierFailures = in.readDouble();
    var flags = new HashSet<String>();
    in.readEach(() -> flags.add(in.readUTF()));
    return new Candidate(takenAt, flags, earlierFailures, true);
  }

  /**
   * Threads read the clock before they wait for the monitor, so their times may be out of order.
   */
  private long advance(long time) {
    latest = Math.max(latest, time);
    return latest;
  }

  private void addVariants(RouteKey under, Call call, Tally.Result result, long now, Tally route) {
    if (call.variants().isEmpty()) {
      return;
    }
    for (var variant : call.variants().entrySet()) {
      Tally tally =
          variants.computeIfAbsent(
              new RouteKey(under.name(), variant.getKey(), variant.getValue()),
              key -> variants.size() < VARIANTS_MAX ? new Tally(key, now) : null);
      if (tally != null) {
        tally.add(result, now, changedAt, route);
      }
    }
  }

  private static List<Item> itemsOf(Tally tally) {
    List<Item> runs = tally.runs().stream().map(run -> new Item(tally, run)).toList();
    return runs.isEmpty() ? List.of(new Item(tally, null)) : runs;
  }

  private Stream<Tally> calledLast(long now) {
    return entries()
        .filter(tally -> !tally.isIdle(now))
        .sorted(Comparator.comparingLong(Tally::lastAt).reversed())
        .limit(RECENT_MAX);
  }

  private List<Item> unlikelyRuns(long now) {
    return entries()
        .flatMap(tally -> tally.runs().stream().map(run -> new Item(tally, run)))
        .filter(item -> item.run().isUnlikely() && now - item.run().beganAt() <= Tally.MEMORY)
        .sorted(
            Comparator.comparing((Item item) -> item.run().beganAt() < changedAt)
                .thenComparingDouble(item -> item.run().logChance()))
        .limit(UNLIKELY_ITEMS_MAX)
        .toList();
  }

  /** Returns 1 if there are too few results to show that the work succeeds. */
  private double failureShare(long now) {
    Stream<Tally> jobs = index.routes().stream().filter(each -> each.key.name().startsWith("job"));
    List<Tally.Past> pasts =
        Stream.concat(Stream.ofNullable(all), jobs).map(tally -> tally.past(now)).toList();
    long results = pasts.stream().mapToLong(Tally.Past::total).sum();
    long failures = pasts.stream().mapToLong(past -> past.of(Tally.Kind.FAILURE)).sum();
    return results >= Tally.RESULTS_MIN ? (double) failures / results : 1;
  }

  private void updateWatches(long now) {
    flagsChangedAt.values().removeIf(time -> now - time >= WATCH_TIME);
    var ends = new HashMap<String, Long>();
    flagsChangedAt.forEach((flag, time) -> ends.put(flag, time + WATCH_TIME));
    for (Candidate candidate : candidates.values()) {
      candidate.flags().forEach(flag -> ends.put(flag, Long.MAX_VALUE));
    }
    variants.keySet().removeIf(key -> !ends.containsKey(key.flag()));
    watches = ends;
  }
}
