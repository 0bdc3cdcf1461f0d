package guardian.config.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.function.Predicate;

/** A node with the config {@code web} and a flag. Documents are JSON with single quotes. */
final class ScriptedNode implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
  private OutputStream stream = OutputStream.nullOutputStream();
  private JsonNode report = MissingNode.getInstance();
  private String request;
  private String stable;
  private String flagItem = "";
  private byte[] event;
  private int revision;
  private boolean hasShutdown;

  ScriptedNode() throws IOException {
    server.createContext("/", this::answer);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  synchronized void set(String document) {
    stable = document;
    send("");
  }

  synchronized void setFlag(String key, String definition) {
    flagItem =
        ",{'key':'%s','content':%s,'schema':{'name':'guardian.flag','version':0}}"
            .formatted(key, definition);
    send("");
  }

  synchronized void goAway() {
    stable = null;
  }

  synchronized void stage(String document) {
    send("{'id':%d,'put':[{'key':'web','content':%s}]}".formatted(revision + 1, document));
  }

  /** Returns the URL and the credential of the last stream. */
  synchronized String request() {
    return request;
  }

  synchronized boolean hasShutdown() {
    return hasShutdown;
  }

  /** Waits for a report on the newest state. */
  synchronized JsonNode await(Predicate<JsonNode> condition) throws InterruptedException {
    Instant end = Instant.now().plusSeconds(90);
    while (report.path("applied_revision").asInt() != revision || !condition.test(report)) {
      assertTrue(Instant.now().isBefore(end), "the last report is " + report);
      wait(1000);
    }
    return report;
  }

  @Override
  public void close() {
    server.stop(0);
  }

  private void send(String candidate) {
    revision++;
    String state =
        "{'revision':%d,'full':true,'put':[{'key':'web','content':%s}%s],'candidates':[%s]}"
            .formatted(revision, stable, flagItem, candidate)
            .replace('\'', '"');
    event = ("event: state\ndata: " + state + "\nid: " + revision + "\n\n").getBytes(UTF_8);
    flush();
  }

  private void flush() {
    try {
      stream.write(event);
      stream.flush();
    } catch (IOException clientHasLeft) {
      stream = OutputStream.nullOutputStream();
    }
  }

  private synchronized void answer(HttpExchange exchange) throws IOException {
    byte[] body = exchange.getRequestBody().readAllBytes();
    if (stable == null) { // The node is away until it has a document.
      exchange.sendResponseHeaders(502, -1);
      return;
    }

    if (exchange.getRequestMethod().equals("GET")) {
      request = exchange.getRequestURI() + " " + exchange.getRequestHeaders().get("Authorization");
      exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
      exchange.sendResponseHeaders(200, 0);
      stream = exchange.getResponseBody();
      flush();
      return;
    }

    hasShutdown = exchange.getRequestMethod().equals("DELETE");
    if (!hasShutdown) {
      report = JSON.readTree(body);
    }
    exchange.sendResponseHeaders(204, -1);
    notifyAll();
  }
}
