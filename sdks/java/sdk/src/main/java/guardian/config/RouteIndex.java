package guardian.config;

import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the route of a call. Callers choose paths, so every table here is bounded. */
final class RouteIndex {
  private static final int ROUTES_MAX = 200;
  private static final int UNEARNED_MAX = 200;
  private static final int PROBES_MAX = 8;
  private static final int PATHS_MAX = 1000;
  private static final int SEGMENT_CHARS_MAX = 20;
  private static final Set<String> METHODS =
      Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS");

  /** By name. The one that was called last comes last. */
  private final Map<String, Tally> routes = new LinkedHashMap<>(16, 0.75f, true);

  /** The segments that are no route yet. The oldest comes first. */
  private final Map<String, Tally> unearned = new LinkedHashMap<>();

  /** The names of routes by the hashes of the requests that they have matched, in order of use. */
  private final Map<Integer, String> paths = new LinkedHashMap<>(16, 0.75f, true);

  private boolean hasSeenPattern;

  /** Returns the route that must count a result, or null. */
  Tally find(Call call, Tally.Result result, long now) {
    return switch (call.origin) {
      case HTTP -> METHODS.contains(call.method) ? findRequest(call, result, now) : null;
      case PROBE -> findProbe("probe " + call.target, result.kind(), now);
      case GRPC -> {
        String name = "gRPC " + call.target.substring(call.target.startsWith("/") ? 1 : 0);
        yield call.isEarned ? findOrAdd(name, now) : known(name);
      }
      case JOB -> findOrAdd(call.target.isEmpty() ? "job" : "job " + call.target, now);
    };
  }

  Collection<Tally> routes() {
    return routes.values();
  }

  Collection<Tally> unearned() {
    return unearned.values();
  }

  int pathCount() {
    return paths.size();
  }

  void write(RouteFile.Output out) throws IOException {
    for (Collection<Tally> table : List.of(routes(), unearned())) {
      out.writeEach(table, tally -> tally.write(out));
    }
    out.writeEach(
        paths.entrySet(),
        path -> {
          out.writeInt(path.getKey());
          out.writeUTF(path.getValue());
        });
  }

  void read(RouteFile.Input in) throws IOException {
    for (Map<String, Tally> table : List.of(routes, unearned)) {
      in.readEach(() -> {
        Tally tally = Tally.read(in);
        table.put(tally.key.name(), tally);
      });
    }
    in.readEach(() -> paths.put(in.readInt(), in.readUTF()));
    hasSeenPattern = !paths.isEmpty();
  }

  private Tally findRequest(Call call, Tally.Result result, long now) {
    if (call.pattern != null) {
      hasSeenPattern = true;
      return findMatched(call, now);
    }
    String matched = paths.isEmpty() ? null : paths.get(hash(call));
    if (matched != null) {
      return findOrAdd(matched, now);
    }
    return hasSeenPattern ? null : findSegments(call, result, now);
  }

  private Tally findMatched(Call call, long now) {
    Tally route = findOrAdd(call.method + " " + call.pattern, now);
    if (route != null) {
      paths.put(hash(call), route.key.name());
      trim(paths, PATHS_MAX);
    }
    return route;
  }

  /** Counts the result here, unless the segments are a route or become one with it. */
  private Tally findSegments(Call call, Tally.Result result, long now) {
    String name = segments(call.method, call.target);
    Tally route = routes.get(name);
    if (route != null) {
      return route;
    }

    Tally tally = unearned.computeIfAbsent(name, absent -> new Tally(new RouteKey(name), now));
    trim(unearned, UNEARNED_MAX);
    Tally.Past past = tally.past(now);
    long earlier = past.of(Tally.Kind.SUCCESS) + past.of(Tally.Kind.REDIRECT);
    if (result.kind().isBelow400() && earlier + 1 >= Tally.RESULTS_MIN && makeRoom(now)) {
      routes.put(name, unearned.remove(name));
      return tally;
    }
    tally.add(result, now, Routes.NEVER, null);
    return null;
  }

  private Tally findProbe(String name, Tally.Kind kind, long now) {
    Tally route = known(name);
    if (route != null || !kind.isBelow400()) {
      return route;
    }
    List<Tally> probes =
        routes().stream().filter(each -> each.key.name().startsWith("probe ")).toList();
    boolean hasRoom = probes.size() < PROBES_MAX || dropIfIdle(probes.get(0), now);
    return hasRoom ? findOrAdd(name, now) : null;
  }

  private Tally known(String name) {
    Tally route = routes.get(name);
    return route != null ? route : routes.get(RouteKey.printable(name, RouteKey.NAME_BYTES_MAX));
  }

  private Tally findOrAdd(String name, long now) {
    Tally route = known(name);
    if (route == null && makeRoom(now)) {
      route = new Tally(new RouteKey(RouteKey.printable(name, RouteKey.NAME_BYTES_MAX)), now);
      routes.put(route.key.name(), route);
    }
    return route;
  }

  private boolean makeRoom(long now) {
    return routes.size() < ROUTES_MAX || dropIfIdle(routes().iterator().next(), now);
  }

  private boolean dropIfIdle(Tally route, long now) {
    return route.isIdle(now) && routes.remove(route.key.name()) != null;
  }

  private static void trim(Map<?, ?> table, int entriesMax) {
    if (table.size() > entriesMax) {
      table.remove(table.keySet().iterator().next());
    }
  }

  /** Java defines the hash of a string, so the next process computes the same. */
  private static int hash(Call call) {
    return call.method.hashCode() * 0x01000193 ^ call.target.hashCode();
  }

  private static String segments(String method, String path) {
    int start = path.startsWith("/") ? 1 : 0;
    if (start == path.length()) {
      return method + " /";
    }
    int firstEnd = segmentEnd(path, start);
    int secondEnd = segmentEnd(path, firstEnd + 1);
    String first = segment(path, start, firstEnd);
    return secondEnd <= firstEnd + 1
        ? method + " /" + first
        : method + " /" + first + "/" + segment(path, firstEnd + 1, secondEnd);
  }

  private static int segmentEnd(String path, int start) {
    int slash = path.indexOf('/', start);
    return slash < 0 ? path.length() : slash;
  }

  private static String segment(String path, int start, int end) {
    boolean isPlain = start < end && end - start <= SEGMENT_CHARS_MAX;
    for (int at = start; isPlain && at < end; at++) {
      char each = path.charAt(at);
      isPlain = each >= 'a' && each <= 'z' || each == '.' || each == '-';
    }
    return isPlain ? path.substring(start, end) : "{}";
  }
}
