import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import guardian.config.Contracts;
import guardian.config.FakeGuardian;
import guardian.config.Guardian;
import guardian.config.GuardianFilter;
import guardian.config.Live;
import guardian.config.Snapshot;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/** The driver of the conformance suite. An object is one client. */
public final class Driver {
  record Limits(long max, String note) {
    Limits {
      if (max < 0) {
        throw new IllegalArgumentException("max must not be negative");
      }
      note = Objects.requireNonNullElse(note, "");
    }

    Map<String, String> shown() {
      return Map.of("max", Long.toString(max), "note", note);
    }
  }

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Logger LOGGER = Logger.getLogger("guardian.config");

  private final Map<String, Live<Limits>> bound = new ConcurrentHashMap<>();
  private final List<List<String>> calls = new CopyOnWriteArrayList<>();
  private final AtomicReference<CountDownLatch> release =
      new AtomicReference<>(new CountDownLatch(1));
  private volatile Guardian guardian;
  private volatile String healthError;
  private DriverFlags flags;

  public static void main(String[] arguments) throws IOException {
    System.setProperty("java.util.logging.SimpleFormatter.format", "%4$s %5$s%n");
    LOGGER.setLevel(java.util.logging.Level.ALL);
    Logger.getLogger("").getHandlers()[0].setLevel(LOGGER.getLevel());
    var clients = new HashMap<String, Driver>();
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    ExecutorService pool = Executors.newCachedThreadPool();
    for (String line; (line = input.readLine()) != null; ) {
      JsonNode command = JSON.readTree(line);
      Driver client =
          clients.computeIfAbsent(command.path("client").asText(), name -> new Driver());
      if (command.path("op").asText().equals("die")) {
        System.out.println(
            JSON.createObjectNode().putNull("value").set("id", command.get("id")).toString());
        pool.shutdown();
        throw new IllegalStateException(command.path("message").asText());
      }
      pool.execute(() -> client.answer(command));
    }
    pool.shutdown();
  }

  private void answer(JsonNode command) {
    ObjectNode answer = JSON.createObjectNode().set("id", command.get("id"));
    try {
      answer.set("value", JSON.valueToTree(query(command, command.path("key").asText())));
    } catch (Exception e) {
      answer.put("error", String.valueOf(e.getMessage()));
    }
    System.out.writeBytes((answer + "\n").getBytes(UTF_8));
  }

  private Object query(JsonNode command, String key) throws Exception {
    return switch (command.path("op").asText()) {
      case "get" -> bound.get(key).get().shown();
      case "at_start" -> atStart(key, defaultOf(command)).shown();
      case "source" -> guardian.status().source();
      case "status" ->
          JSON.createObjectNode()
              .put("connection_error", guardian.status().connectionError().orElse(null))
              .put("cache_error", guardian.status().cacheError().orElse(null));
      case "serve" -> serve(duration(command.path("slow_after_ms")));
      case "flags" -> flags().evaluate(command.path("evaluations"));
      case "direct_flags" ->
          DriverDirectFlags.evaluate(guardian.flags(), command.path("evaluations"));
      case "flags_status" -> flags().status();
      case "snapshot" -> snapshot();
      case "calls" -> List.copyOf(calls);
      case "contract" -> JSON.readTree(Contracts.of(Limits.class));
      default -> {
        act(command, key);
        yield null;
      }
    };
  }

  private void act(JsonNode command, String key) throws InterruptedException {
    switch (command.path("op").asText()) {
      case "open" -> guardian = open(command);
      case "fake" -> guardian = FakeGuardian.of(map(command.path("documents"), JsonNode::toString));
      case "set" -> ((FakeGuardian) guardian).set(key, command.get("document").toString());
      case "bind" -> {
        bound.put(key, bind(key, defaultOf(command)));
        bound.get(key).onChange(next -> changed(key, next));
      }
      case "release" -> release.getAndSet(new CountDownLatch(1)).countDown();
      case "health" -> healthError = command.path("error").textValue();
      case "reject" -> guardian.reject(command.path("reason").asText());
      case "observe" -> {
        for (int left = command.path("count").asInt(1); left > 0; left--) {
          guardian.observe(command.path("name").asText(), command.path("ok").asBoolean());
        }
      }
      case "job" -> {
        for (int left = command.path("count").asInt(1); left > 0; left--) {
          job(command.path("name").textValue(), command.path("outcome").asText());
        }
      }
      case "close" -> guardian.close();
      default -> throw new IllegalArgumentException("unsupported: " + command.path("op"));
    }
  }

  private Guardian open(JsonNode options) {
    return Guardian.builder()
        .servers(texts(options.get("servers")))
        .project(options.path("project").textValue())
        .environment(options.path("environment").textValue())
        .token(options.path("token").textValue())
        .service(options.path("service").textValue())
        .labels(map(options.path("labels"), JsonNode::asText))
        .consumers(texts(options.get("consumers")))
        .keys(texts(options.get("keys")))
        .prefixes(texts(options.get("prefixes")))
        .timeout(duration(options.path("timeout_ms")))
        .maxAge(duration(options.path("max_age_ms")))
        .cacheDir(path(options.path("cache_dir")))
        .caFile(path(options.path("ca_file")))
        .cacheSecrets(options.path("cache_secrets").asBoolean())
        .health(options.path("health").asBoolean() ? this::check : null)
        .open();
  }

  private Live<Limits> bind(String key, Limits defaultValue) {
    return defaultValue == null
        ? guardian.bind(key, Limits.class)
        : guardian.bindOr(key, Limits.class, defaultValue);
  }

  private Limits atStart(String key, Limits defaultValue) {
    return defaultValue == null
        ? guardian.atStart(key, Limits.class)
        : guardian.atStartOr(key, Limits.class, defaultValue);
  }

  private synchronized DriverFlags flags() {
    if (flags == null) {
      flags = new DriverFlags(guardian);
    }
    return flags;
  }

  private int serve(Duration slow) throws Exception {
    var filter = slow == null ? new GuardianFilter(guardian) : new GuardianFilter(guardian, slow);
    return DriverServlet.serve(filter, release::get, this::flags, guardian);
  }

  private void job(String name, String outcome) throws InterruptedException {
    CountDownLatch released = release.get();
    var begun = new CountDownLatch(1);
    Callable<Void> job =
        () -> {
          begun.countDown();
          if (outcome.equals("fail")) {
            throw new IOException("the job failed");
          }
          if (outcome.equals("hang")) {
            released.await();
          }
          return null;
        };

    var task = new FutureTask<>(() -> name == null ? guardian.job(job) : guardian.job(name, job));
    if (outcome.equals("hang")) {
      var thread = new Thread(task);
      thread.setDaemon(true);
      thread.start();
      begun.await();
    } else {
      task.run();
    }
  }

  private Object snapshot() {
    Snapshot snapshot = guardian.snapshot();
    var values = new HashMap<String, Object>();
    bound.forEach((key, live) -> values.put(key, snapshot.get(live).shown()));
    return Map.of("revision", snapshot.revision(), "values", values);
  }

  private void changed(String key, Limits next) throws IOException, InterruptedException {
    CountDownLatch released = release.get();
    calls.add(List.of(key, Long.toString(next.max())));
    switch (next.note()) {
      case "throw" -> throw new IllegalStateException("thrown");
      case "hang" -> released.await();
      case "crash" -> Runtime.getRuntime().halt(1);
      default -> {
        if (next.note().startsWith("refuse")) {
          throw new IOException(next.note());
        }
      }
    }
  }

  private void check() throws IOException {
    boolean hasSickNote =
        bound.values().stream().anyMatch(live -> live.get().note().equals("sick"));
    String failure = hasSickNote ? "sick" : healthError;
    if (failure != null) {
      throw new IOException(failure);
    }
  }

  private static String[] texts(JsonNode list) {
    return Objects.requireNonNullElse(JSON.convertValue(list, String[].class), new String[0]);
  }

  private static Limits defaultOf(JsonNode command) {
    return JSON.convertValue(command.get("default"), Limits.class);
  }

  private static Path path(JsonNode text) {
    return text.isTextual() ? Path.of(text.asText()) : null;
  }

  private static Duration duration(JsonNode millis) {
    return millis.isNumber() ? Duration.ofMillis(millis.asLong()) : null;
  }

  private static Map<String, String> map(JsonNode object, Function<JsonNode, String> text) {
    return object.properties().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, field -> text.apply(field.getValue())));
  }
}
