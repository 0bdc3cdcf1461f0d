import com.sun.management.ThreadMXBean;
import guardian.config.FakeGuardian;
import guardian.config.Live;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/** Compares a read with that of a field behind an atomic reference, in alternating turns. */
public final class Bench {
  record Limits(int max) {}

  private static final int READS = 2_000_000;
  private static final int TURNS = 401;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static volatile long sink;

  public static void main(String[] arguments) {
    Live<Limits> live = FakeGuardian.of(Map.of("a", "{\"max\": 1}")).bind("a", Limits.class);
    var plain = new AtomicReference<>(live.get());
    var ratios = new double[TURNS];
    long nanos = 0;
    for (int turn = 0; turn < TURNS; turn++) {
      nanos = time(() -> read(live));
      ratios[turn] = (double) nanos / time(() -> read(plain));
    }
    Arrays.sort(ratios);
    long before = THREADS.getCurrentThreadAllocatedBytes();
    read(live);
    double bytes = THREADS.getCurrentThreadAllocatedBytes() - before;
    System.out.printf(
        "java: a read allocates %.2f bytes and takes %.1f ns, %.2f times a plain field%n",
        bytes / READS, (double) nanos / READS, ratios[TURNS / 2]);
  }

  private static long time(Runnable reads) {
    long start = THREADS.getCurrentThreadCpuTime();
    reads.run();
    return THREADS.getCurrentThreadCpuTime() - start;
  }

  private static void read(Live<Limits> limits) {
    long sum = 0;
    for (int count = 0; count < READS; count++) {
      sum += limits.get().max();
    }
    sink = sum;
  }

  private static void read(AtomicReference<Limits> limits) {
    long sum = 0;
    for (int count = 0; count < READS; count++) {
      sum += limits.get().max();
    }
    sink = sum;
  }
}
