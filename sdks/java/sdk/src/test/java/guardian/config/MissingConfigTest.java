package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class MissingConfigTest {
  record Pool(@Min(1) int size) {}

  private final FakeGuardian fake = FakeGuardian.of(Map.of());
  private volatile boolean isNodeUp;
  @TempDir Path cache;

  @Test
  void aDefaultForTheStartNeedsARestartAfterTheCreation() {
    assertEquals(7, fake.atStartOr("a", int.class, 7));
    assertEquals("", needingRestart());
    assertThrows(GuardianException.class, () -> fake.set("a", "true"));
    fake.set("a", "8");
    assertEquals("[\"a\"]", needingRestart());
  }

  @Test
  void anInvalidDefaultFailsAlsoWhileTheConfigExists() {
    fake.set("a", "{\"size\": 1}");
    var error =
        assertThrows(GuardianException.class, () -> fake.bindOr("a", Pool.class, new Pool(0)));
    assertTrue(error.getMessage().startsWith("the default of a is invalid: size"));
  }

  @Test
  void theCacheTellsAnUnreadableConfigFromAMissingOne() throws IOException {
    var file = new CacheFile(new Settings(builder("http://127.0.0.1"), name -> null));
    var errors = Map.of("a", "no permission");
    file.write(new State(1, Map.of(), Map.of(), Map.of(), Status.Source.CLUSTER), Set.of());
    file.write(new State(2, Map.of(), errors, Map.of(), Status.Source.CLUSTER), Set.of());
    assertEquals(errors, file.read().errors());
  }

  @Test
  void aFrameworkValidatesItselfAndHearsOnlyOfOtherValues() {
    var integration = new Integration(fake);
    assertEquals("{}", integration.optional("a").get().toString());
    var seen = new ArrayList<Pool>();
    integration
        .bindAll(List.of("a"), all -> new Pool(all.at("/a/size").asInt()))
        .onChange(seen::add);
    fake.set("a", "{\"other\": 1}");
    fake.set("a", "{\"size\": 2}");
    assertEquals(List.of(new Pool(2)), seen);
  }

  @Test
  void anOptionalClientStartsEmptyAndConnectsLater() throws Exception {
    HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    node.createContext("/", this::answer);
    node.start();
    var builder = builder("http://127.0.0.1:" + node.getAddress().getPort());
    try (Guardian guardian =
        Integration.openOptional(builder.timeout(Duration.ofMillis(50)), null)) {
      assertEquals(Status.Source.NONE, guardian.status().source());
      var error =
          assertThrows(GuardianException.class, () -> new Integration(guardian).stable("a"));
      assertTrue(error.getMessage().contains("no cache"), error.getMessage());

      var next = new CompletableFuture<Integer>();
      guardian.bindOr("a", Integer.class, 1).onChange(next::complete);
      isNodeUp = true;
      assertEquals(2, next.get());
      assertEquals(Status.Source.CLUSTER, guardian.status().source());
      guardian.changes.settle(); // Waits for the write to the temporary folder.
    } finally {
      node.stop(0);
    }
  }

  private Guardian.Builder builder(String server) {
    return Guardian.builder().servers(server).project("p").token("t").cacheDir(cache);
  }

  private String needingRestart() {
    var report = Json.object();
    fake.changes.ledger.describe(report);
    return report.path("needs_restart").toString();
  }

  private void answer(HttpExchange exchange) throws IOException {
    exchange.getRequestBody().readAllBytes();
    if (!isNodeUp || !exchange.getRequestMethod().equals("GET")) {
      exchange.sendResponseHeaders(isNodeUp ? 204 : 503, -1);
      return;
    }
    String state = "{\"revision\":7,\"full\":true,\"put\":[{\"key\":\"a\",\"content\":2}]}";
    exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
    exchange.sendResponseHeaders(200, 0);
    exchange.getResponseBody().write(("event: state\ndata: " + state + "\n\n").getBytes(UTF_8));
    exchange.getResponseBody().flush();
  }
}
