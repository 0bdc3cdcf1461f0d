package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class LifecycleTest {
  private final FakeGuardian fake = FakeGuardian.of(Map.of("a", "1"));
  private final Live<Integer> value = fake.bind("a", Integer.class);

  @Test
  void aCallbackMayReadRejectCloseAndRegister() {
    var seen = new ArrayList<Integer>();
    value.onChange(next -> {
      seen.add(value.get());
      value.onChange(seen::add);
      fake.reject("late");
      fake.close();
    });
    fake.set("a", "2");
    assertEquals(List.of(1, 2), seen);
    assertEquals(Map.of("a", "a: late"), fake.status().rejectedKeys());
  }

  @Test
  void aBindInACallbackFailsAndDoesNotHang() {
    value.onChange(next -> fake.bind("a", Long.class));
    var refusal = assertThrows(GuardianException.class, () -> fake.set("a", "2"));
    assertEquals("a: a callback or a parser cannot call bind", refusal.getMessage());
  }

  @Test
  void aFakeTriesARefusedDocumentAgain() {
    var isReady = new AtomicBoolean();
    value.onChange(next -> assertTrue(isReady.get()));
    assertThrows(GuardianException.class, () -> fake.set("a", "2"));
    isReady.set(true);
    fake.set("a", "2");
    assertEquals(2, value.get());
  }

  @Test
  void aSnapshotStaysAndRefusesForeignBindings() {
    Snapshot snapshot = fake.snapshot();
    fake.set("a", "2");
    assertEquals(1, snapshot.get(value));
    Live<Long> foreign = FakeGuardian.of(Map.of("a", "1")).bind("a", Long.class);
    assertThrows(IllegalArgumentException.class, () -> snapshot.get(foreign));
  }

  @Test
  void aHealthEndpointCanReturnTheStatus() throws Exception {
    var status =
        new Status(7, Status.Source.CACHE, "down", "full", Map.of("a", "bad"), Map.of(3L, "worse"));
    assertEquals(
        "{'revision':7,'source':'cache','fromCache':true,'connectionError':'down',"
            + "'cacheError':'full','rejectedKeys':{'a':'bad'},'rejectedCandidates':{'3':'worse'}}",
        new ObjectMapper().writeValueAsString(status).replace('"', '\''));
  }

  @Test
  void aWrongPathNamesItsSetting(@TempDir Path cache) throws Exception {
    HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    node.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Content-Type", "application/problem+json");
          exchange.getResponseHeaders().add("Guardian-Retry", "never");
          exchange.sendResponseHeaders(404, 0);
          exchange.getResponseBody().write("{\"code\":\"route_not_found\"}".getBytes(UTF_8));
          exchange.close();
        });
    node.start();
    try {
      String url = "http://127.0.0.1:" + node.getAddress().getPort() + "/api/v1";
      var builder = Guardian.builder().servers(url).project("p").token("t").cacheDir(cache);
      builder.timeout(Duration.ofMinutes(1));
      String message = assertThrows(GuardianException.class, builder::open).getMessage();
      assertTrue(message.contains("the path in GUARDIAN_SERVER"), message);
    } finally {
      node.stop(0);
    }
  }

  @Test
  void aClosedClientLeavesNoThread(@TempDir Path cache) throws Exception {
    HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    node.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          if (exchange.getRequestMethod().equals("GET")) {
            exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
            exchange.sendResponseHeaders(200, 0);
            exchange
                .getResponseBody()
                .write(
                    "event: state\ndata: {\"revision\":7,\"full\":true}\nid: 7\n\n"
                        .getBytes(UTF_8));
            exchange.getResponseBody().flush();
          } else {
            exchange.sendResponseHeaders(204, -1);
          }
        });
    node.start();
    try {
      Set<Thread> before = threads();
      var checked = new CountDownLatch(1);
      Guardian guardian =
          Guardian.builder()
              .servers("http://127.0.0.1:" + node.getAddress().getPort())
              .project("p")
              .token("t")
              .cacheDir(cache)
              .timeout(Duration.ofMinutes(1))
              .health(checked::countDown)
              .open();
      checked.await();
      assertFalse(before.containsAll(threads()));
      guardian.close();
      while (!before.containsAll(threads())) {
        System.gc();
        Thread.sleep(500);
      }
      assertEquals(7, guardian.snapshot().revision());
    } finally {
      node.stop(0);
    }
  }

  private static Set<Thread> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().matches("guardian-.*|HttpClient-.*Selector.*"))
        .collect(Collectors.toSet());
  }
}
