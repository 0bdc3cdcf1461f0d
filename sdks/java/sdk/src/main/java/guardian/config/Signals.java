package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the events of the application since its start. */
final class Signals {
  /** Its size depends on the number of cores, and not on that of the threads. */
  record Counter(LongAdder good, LongAdder bad) {
    Counter() {
      this(new LongAdder(), new LongAdder());
    }

    void count(boolean ok) {
      (ok ? good : bad).increment();
    }
  }

  private static final int SIGNALS_MAX = 8;
  private static final String LOGS = "logs";

  /** These do not count towards the maximum. */
  private static final Set<String> BUILT_IN = Set.of("job", "flags");

  final Work work = new Work();
  final Counter flags = new Counter();

  private final Map<String, Counter> counters = new ConcurrentHashMap<>(Map.of("flags", flags));
  private boolean hasWarned;

  /** It is null while no logging library is attached. */
  private volatile Integration.ErrorLog errorLog;

  /** Returns false if there is a log already. */
  synchronized boolean attach(Integration.ErrorLog log) {
    if (errorLog != null) {
      return false;
    }
    errorLog = log;
    counters.remove(LOGS);
    return true;
  }

  void observe(String name, boolean ok) {
    Counter counter = counters.get(name);
    if (counter == null) {
      counter = register(name);
    }
    if (counter != null) {
      counter.count(ok);
    }
  }

  /** The passing of time is no event. */
  long events() {
    long observed =
        counters.values().stream().mapToLong(each -> each.good().sum() + each.bad().sum()).sum();
    return observed + (errorLog == null ? 0 : errorLog.count());
  }

  ObjectNode counts(long uptimeMs) {
    ObjectNode counts = Json.object();
    counters.forEach((name, counter) -> {
      long bad = counter.bad().sum();
      long total = counter.good().sum() + bad;
      if (total > 0) {
        counts.putObject(name).put("total", total).put("bad", bad);
      }
    });
    if (errorLog != null && hasRoom()) {
      // The seconds give an idle process good events too.
      long bad = errorLog.count();
      counts.putObject(LOGS).put("total", bad + work.finished() + uptimeMs / 1000).put("bad", bad);
    }
    return counts;
  }

  private boolean hasRoom() {
    return counters.keySet().stream().filter(each -> !BUILT_IN.contains(each)).count()
        < SIGNALS_MAX;
  }

  private synchronized Counter register(String name) {
    boolean isReserved = errorLog != null && name.equals(LOGS);
    if (!isReserved
        && (hasRoom() || BUILT_IN.contains(name))
        && Settings.LABEL_NAME.matcher(name).matches()) {
      counters.putIfAbsent(name, new Counter());
    } else if (!hasWarned && !counters.containsKey(name)) {
      hasWarned = true;
      String rule = isReserved ? "it counts the logged errors" : "at most 8, named like labels";
      Log.warn("the signal " + Json.quote(name) + " is dropped: " + rule);
    }
    return counters.get(name);
  }
}
