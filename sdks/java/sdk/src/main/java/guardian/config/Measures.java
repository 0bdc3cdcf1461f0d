package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Reads the counters and the clocks of an instance for its reports. */
final class Measures {
  private final Signals signals;
  private final Routes routes;
  private final long bootedAt = System.nanoTime();
  private final Optional<Duration> cpuAtBoot = cpuTime();

  Measures(Signals signals, Routes routes) {
    this.signals = signals;
    this.routes = routes;
  }

  /** Returns a number that grows with each event of the work or of a signal. */
  long events() {
    return signals.events() + signals.work.events();
  }

  /** Fills in a report, and returns the {@link #events} that it covers. */
  long describe(ObjectNode report) {
    ObjectNode measures = report.putObject("measures");
    cpuTime()
        .flatMap(now -> cpuAtBoot.map(now::minus))
        .ifPresent(used -> measures.put("cpu_ms", used.toMillis()));

    signals.work.poll();
    long events;
    synchronized (signals.work) {
      events = events();
      signals.work.describe(measures);
      long uptimeMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - bootedAt);
      measures.put("uptime_ms", uptimeMs);
      report.set("signals", signals.counts(uptimeMs));
    }

    // A successor reports before it has a filter. Without the inherited runs, a stage could pass.
    if (measures.has("work") || !routes.isEmpty()) {
      report.set("routes", routes.describe(System.nanoTime()));
    }
    return events;
  }

  boolean listsRoutes() {
    return routes.describe(System.nanoTime()).has("items");
  }

  private static Optional<Duration> cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration();
  }
}
