package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Errors never end the updates, and a change leaves other documents alone. */
@Timeout(120)
class ResilienceTest {
  @TempDir Path cache;
  private HttpServer node;
  private volatile int revision = 1;
  private volatile long headDelayMs;
  private volatile CompletableFuture<Void> silence = CompletableFuture.completedFuture(null);
  private volatile String lastEventId;

  @BeforeEach
  void startNode() throws IOException {
    node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    node.createContext("/", this::answer);
    node.start();
  }

  @AfterEach
  void stopNode() {
    silence.complete(null);
    node.stop(0);
  }

  @Test
  void anErrorInAThreadShowsUntilItWorksAgain() throws Exception {
    try (Guardian guardian = builder().open()) {
      Live<Integer> value = guardian.bind("a", Integer.class);
      AtomicBoolean isBroken = breakChanges(guardian);
      await(() -> connectionError(guardian).matches("guardian-changes.*OutOfMemoryError: test"));

      isBroken.set(false);
      revision = 2;
      await(() -> value.get() == 2 && !connectionError(guardian).contains("guardian-changes"));
    }
  }

  @Test
  void anErrorInARefreshDoesNotReachTheApplication() throws Exception {
    try (Guardian guardian = builder().maxAge(Duration.ofMillis(1)).open()) {
      Live<Integer> value = guardian.bind("a", Integer.class);
      AtomicBoolean isBroken = breakChanges(guardian);
      await(() -> value.get() == 1 && connectionError(guardian).contains("OutOfMemoryError"));

      isBroken.set(false);
      revision = 2;
      await(() -> value.get() == 2 && connectionError(guardian).isEmpty());
    }
  }

  @Test
  void aRefreshAfterATimeoutHasMoreTimeAndNoId() throws Exception {
    var settings = new Settings(builder(), name -> null);
    var transport = new Transport(settings);
    var stream =
        new StateStream(settings, transport, new Changes(new Ledger(false), new Cache() {}), null);
    await(() -> revalidates(stream));

    silence = new CompletableFuture<>();
    assertFalse(stream.revalidate());

    headDelayMs = 1100;
    silence.complete(null);
    await(() -> revalidates(stream));
    assertNull(lastEventId);
    transport.close();
  }

  @Test
  void anHttpClientWhoseThreadHasEndedIsReplaced() throws Exception {
    Set<Thread> others = selectors();
    try (Guardian guardian = builder().open()) {
      Live<Integer> value = guardian.bind("a", Integer.class);
      Thread own = selectors().stream().filter(each -> !others.contains(each)).findAny().get();
      own.interrupt();
      own.join();

      revision = 2;
      await(() -> value.get() == 2);
    }
  }

  @Test
  void theCacheIsReadAgainOnlyAfterAnotherProcessHasWrittenIt() throws Exception {
    var settings = new Settings(builder(), name -> null);
    var own = new CacheFile(settings);
    State first = state(1);
    own.write(first, Set.of("a"));
    assertSame(first.configs().get("a"), own.read().configs().get("a"));

    new CacheFile(settings).write(state(22), Set.of("a"));
    assertEquals(22, own.read().configs().get("a").content().asInt());
    try (var files = Files.list(cache)) {
      JsonNode written = Json.parse(Files.readString(files.findAny().get()));
      assertEquals(22, written.at("/put/0/content").asInt());
    }
  }

  @Test
  void aFailedWriteOfTheCacheIsRepeatedWithoutAChange() throws Exception {
    Path obstacle = Files.createFile(cache.resolve("obstacle"));
    try (Guardian guardian = builder().cacheDir(obstacle).open()) {
      assertTrue(guardian.status().cacheError().isPresent());

      Files.delete(obstacle);
      await(() -> guardian.status().cacheError().isEmpty());
    }
  }

  @Test
  void aFrameworkGetsAnUnchangedDocumentWithoutAnotherParse() {
    var fake = FakeGuardian.of(Map.of("a", "1", "b", "{}"));
    var seen = new ArrayList<JsonNode>();
    new Integration(fake).bindAll(List.of("a", "b"), documents -> seen.add(documents.get("b")));
    fake.set("a", "2");
    assertSame(seen.get(0), seen.get(1));
  }

  @Test
  void documentsAreComparedAsJson() throws IOException {
    assertEquals(document("{\"a\": 1, \"b\": \"\\u0041\"}"), document("{\"b\":\"A\",\"a\":1}"));
    assertNotEquals(document("[1, 2]"), document("[2, 1]"));
  }

  private static Document document(String json) throws IOException {
    byte[] item = ("{\"content\":" + json + "}").getBytes(UTF_8);
    return StateAssembler.config(Json.parseEnvelope(item)).document();
  }

  private static State state(int value) throws IOException {
    var config = new State.Config(document("" + value), List.of(), false);
    return new State(value, Map.of("a", config), Map.of(), Map.of(), Status.Source.CLUSTER);
  }

  private static AtomicBoolean breakChanges(Guardian guardian) {
    var isBroken = new AtomicBoolean();
    Integration.Usage usage =
        stable -> {
          if (isBroken.get()) {
            throw new OutOfMemoryError("test");
          }
          return false;
        };
    new Integration(guardian).finishStart(Map.of("a", usage));
    isBroken.set(true);
    return isBroken;
  }

  private static boolean revalidates(StateStream stream) {
    return assertDoesNotThrow(stream::revalidate) && stream.failure() == null;
  }

  private static String connectionError(Guardian guardian) {
    return guardian.status().connectionError().orElse("");
  }

  private static Set<Thread> selectors() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().matches("HttpClient-.*Selector.*"))
        .collect(Collectors.toSet());
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(10);
    }
  }

  private Guardian.Builder builder() {
    String url = "http://127.0.0.1:" + node.getAddress().getPort();
    var builder = Guardian.builder().servers(url).project("p").token("t").cacheDir(cache);
    return builder.timeout(Duration.ofMinutes(1));
  }

  /** Ends each stream after its state, so that the client asks again and again. */
  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      if (!exchange.getRequestMethod().equals("GET")) {
        exchange.sendResponseHeaders(204, -1);
        return;
      }
      lastEventId = exchange.getRequestHeaders().getFirst("Last-Event-ID");
      assertDoesNotThrow(() -> Thread.sleep(headDelayMs));
      silence.join();
      String event =
          """
          event: state
          data: {"revision":%1$d,"full":true,"put":[{"key":"a","content":%1$d}]}
          id: %1$d

          """
              .formatted(revision);
      exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
      exchange.getResponseHeaders().add("Guardian-Heartbeat-Ms", "1");
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(event.getBytes(UTF_8));
    }
  }
}
