package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the events of the application since its start. */
final class Signals {
  private record Counter(LongAdder good, LongAdder bad) {}

  private static final int SIGNALS_MAX = 8;

  /** These do not count towards the maximum. */
  private static final Set<String> BUILT_IN = Set.of("job", "flags");

  final Work work = new Work();

  private final Map<String, Counter> counters = new ConcurrentHashMap<>();
  private boolean hasWarned;

  void observe(String name, boolean ok) {
    Counter counter = counters.get(name);
    if (counter == null) {
      counter = register(name);
    }
    if (counter != null) {
      (ok ? counter.good() : counter.bad()).increment();
    }
  }

  long events() {
    return counters.values().stream().mapToLong(each -> each.good().sum() + each.bad().sum()).sum();
  }

  ObjectNode counts() {
    ObjectNode counts = Json.object();
    counters.forEach((name, counter) -> {
      long bad = counter.bad().sum();
      counts.putObject(name).put("total", counter.good().sum() + bad).put("bad", bad);
    });
    return counts;
  }

  private synchronized Counter register(String name) {
    long taken = counters.keySet().stream().filter(each -> !BUILT_IN.contains(each)).count();
    boolean hasRoom = taken < SIGNALS_MAX || BUILT_IN.contains(name);
    if (hasRoom && Settings.LABEL_NAME.matcher(name).matches()) {
      counters.putIfAbsent(name, new Counter(new LongAdder(), new LongAdder()));
    } else if (!hasWarned && !counters.containsKey(name)) {
      hasWarned = true;
      Log.warn("the signal " + Json.quote(name) + " is dropped: at most 8, named like labels");
    }
    return counters.get(name);
  }
}
