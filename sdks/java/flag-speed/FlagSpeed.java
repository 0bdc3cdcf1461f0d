import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.openfeature.sdk.NoOpProvider;
import guardian.config.Guardian;
import guardian.config.GuardianProvider;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The program of the flag benchmark. Its protocol is in {@code sdks/conformance/README.md}. */
final class FlagSpeed {

  private static final int WARM_UP_PASSES = 400;

  private FlagSpeed() {}

  static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    List<Map<String, String>> contexts =
        new ObjectMapper()
            .readValue(folder.resolve("contexts.json").toFile(), new TypeReference<>() {});
    Guardian guardian = Guardian.builder().service("flag-speed").open();

    var contenders = new LinkedHashMap<String, Contender>();
    contenders.put("direct", Contenders.direct(guardian.flags(), contexts));
    contenders.put("openfeature", Contenders.openFeature(new GuardianProvider(guardian), contexts));
    contenders.put("no-op", Contenders.openFeature(new NoOpProvider(), contexts));
    contenders.put(
        "launchdarkly", Contenders.launchDarkly(folder.resolve("launchdarkly.json"), contexts));
    contenders.put("unleash", Contenders.unleash(folder.resolve("unleash.json"), contexts));
    warmUp(contenders.values(), folder);
    IO.println(String.join(" ", contenders.keySet()) + " threads");

    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (String line; (line = IO.readln()) != null; ) {
        String[] words = line.split(" ");
        // In an application, the key is a literal, and so the same object in every call.
        var work = passes(contenders.get(words[0]), words[1].intern(), Long.parseLong(words[2]));
        IO.println(turn(threads, Collections.nCopies(Integer.parseInt(words[3]), work)));
      }
    }
    System.exit(0); // OpenFeature and the peers may have threads that would keep the process alive.
  }

  /** The harness would take a pause of the compiler for a full turn, and then time cold code. */
  private static void warmUp(Collection<Contender> contenders, Path folder) throws Exception {
    var flags =
        new ObjectMapper().readTree(folder.resolve("launchdarkly.json").toFile()).path("flags");
    for (int pass = 0; pass < WARM_UP_PASSES; pass++) {
      for (var flag : flags.properties()) {
        for (Contender contender : contenders) {
          contender.pass(flag.getKey().intern());
        }
      }
    }
  }

  private static Callable<Long> passes(Contender contender, String key, long count) {
    return () -> {
      long checksum = 0;
      for (long pass = 0; pass < count; pass++) {
        checksum += contender.pass(key);
      }
      return checksum;
    };
  }

  private static String turn(ExecutorService threads, List<Callable<Long>> work) throws Exception {
    long cpuStart = ProcessClock.nanos();
    long wallStart = System.nanoTime();
    long checksum = 0;
    for (Future<Long> result : threads.invokeAll(work)) {
      checksum += result.get();
    }
    long wallNanos = System.nanoTime() - wallStart;
    return (ProcessClock.nanos() - cpuStart) + " " + wallNanos + " " + checksum;
  }
}
