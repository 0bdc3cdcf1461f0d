package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.openfeature.sdk.ImmutableContext;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpUpgradeHandler;
import jakarta.servlet.http.WebConnection;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.catalina.Globals;
import org.apache.catalina.connector.RequestFacade;
import org.apache.catalina.connector.ResponseFacade;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class GuardianFilterTest {
  private final FakeGuardian fake = FakeGuardian.of(Map.of());
  private final Tomcat tomcat = new Tomcat();
  @TempDir Path folder;

  @AfterEach
  void stop() throws Exception {
    tomcat.stop();
    tomcat.destroy();
  }

  @Test
  void errorsCountOnceAlsoWhenTheyComeAsynchronously() throws Exception {
    serve(
        Duration.ofHours(1),
        (request, response, chain) -> {
          String path = ((HttpServletRequest) request).getRequestURI();
          if (path.startsWith("/async")) {
            request.startAsync().dispatch(path.substring("/async".length()));
          } else if (path.equals("/throw")) {
            throw new IOException("expected by the test");
          } else {
            ((HttpServletResponse) response).setStatus(Integer.parseInt(path.substring(1)));
          }
        });
    for (String path : List.of("/200", "/404", "/async/200")) {
      assertTrue(get(path).getResponseCode() < 500);
    }
    assertEquals(0, awaitBad("http", 3));
    for (String path : List.of("/500", "/throw", "/async/async/500", "/async/throw")) {
      assertEquals(500, get(path).getResponseCode());
    }
    assertEquals(4, awaitBad("http", 7));
    assertEquals(0, awaitBad("http_slow", 7));
    assertEquals(7, work("finished"));
    assertEquals(4, work("failed"));
    assertEquals(1, work("client_errors"));
  }

  @Test
  void segmentsAreRoutesAndHaveTheVariantsOfTheirThread() throws Exception {
    fake.set("cart", RouteLines.FLAG);
    var provider = new GuardianProvider(fake);
    serve(
        Duration.ofHours(1),
        (request, response, chain) -> {
          if (request.getParameter("flag") != null) {
            provider.getBooleanEvaluation("cart", false, new ImmutableContext());
            throw new IOException("expected by the test");
          }
        });
    for (int order = 1; order <= 5; order++) {
      get("/orders/" + order + "/items").getResponseCode();
      awaitBad("http", order);
    }
    get("/orders/6?flag").getResponseCode();
    awaitBad("http", 6);

    assertEquals(
        List.of(
            "* 5 0 0 1",
            "GET /orders/{} 5 0 0 1",
            "GET /orders/{} cart=on 0 0 0 1",
            "* cart=on 0 0 0 1"),
        RouteLines.counts(fake));
  }

  @Test
  void theStatusOfGrpcCountsInHeadersAndTrailers() throws Exception {
    serve(
        Duration.ofHours(1),
        (request, response, chain) -> {
          var http = (HttpServletResponse) response;
          http.setHeader("grpc-status", request.getParameter("header"));
          String trailer = request.getParameter("trailer");
          if (trailer != null) {
            http.setTrailerFields(() -> Map.of("grpc-status", trailer));
          }
        });
    int total = 0;
    for (String query : List.of("header=13", "trailer=0", "trailer=13", "header=5", "trailer=8")) {
      HttpURLConnection call = get("/shop.Cart/Add?" + query);
      call.setRequestProperty("Content-Type", "application/grpc+proto");
      assertEquals(200, call.getResponseCode());
      awaitBad("http", ++total);
    }

    assertEquals(List.of("* 1 0 2 2", "gRPC shop.Cart/Add 1 0 2 1"), RouteLines.counts(fake));
    assertEquals(2, work("failed"));
  }

  @Test
  void aLateStartIsSlowAndALongStreamIsNot() throws Exception {
    var open = new LinkedBlockingQueue<AsyncContext>();
    serve(Duration.ofMillis(1), (request, response, chain) -> open.add(request.startAsync()));
    InputStream stream = get("/?flushed").getInputStream();
    assertEquals(0, awaitBad("http_slow", 1));
    AsyncContext streaming = open.take();
    streaming.getResponse().getOutputStream().write('a');
    streaming.getResponse().flushBuffer();
    assertEquals('a', stream.read());
    streaming.complete();

    var late = new FutureTask<>(get("/")::getResponseCode);
    new Thread(late).start();
    assertEquals(1, awaitBad("http_slow", 2));
    assertEquals(1, work("finished"));
    open.take().complete();
    assertEquals(200, late.get());
    assertEquals(0, awaitBad("http", 2));
  }

  @Test
  void aCallerThatLeavesAStreamIsNoFailure() throws Exception {
    serve(
        Duration.ofHours(1),
        (request, response, chain) -> {
          while (true) {
            response.getOutputStream().write(new byte[1 << 16]);
          }
        });
    try (var socket = new Socket("127.0.0.1", tomcat.getConnector().getLocalPort())) {
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(UTF_8));
      assertEquals('H', socket.getInputStream().read());
    }
    assertEquals(0, awaitBad("http", 1));
    assertEquals(1, work("finished"));
    assertEquals(0, work("failed"));
  }

  @Test
  void aFileIsLeftToTheContainer() throws Exception {
    Path file = Files.writeString(folder.resolve("file"), "content").toRealPath();
    serve(
        Duration.ofHours(1),
        (request, response, chain) -> {
          assertEquals(RequestFacade.class, request.getClass());
          assertEquals(ResponseFacade.class, response.getClass());
          response.setContentLengthLong(Files.size(file));
          request.setAttribute(Globals.SENDFILE_FILENAME_ATTR, file.toString());
          request.setAttribute(Globals.SENDFILE_FILE_START_ATTR, 0L);
          request.setAttribute(Globals.SENDFILE_FILE_END_ATTR, Files.size(file));
        });
    assertEquals("content", new String(get("/").getInputStream().readAllBytes(), UTF_8));
    assertEquals(0, awaitBad("http", 1));
  }

  public static final class Greeter implements HttpUpgradeHandler {
    @Override
    public void init(WebConnection connection) {
      try (var out = connection.getOutputStream()) {
        out.print("hello\n");
        out.flush();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void destroy() {}
  }

  @Test
  void anUpgradeWorksAndIsNoFailure() throws Exception {
    serve(
        Duration.ofHours(1),
        (request, response, chain) -> {
          ((HttpServletRequest) request).upgrade(Greeter.class);
          if (request.getParameter("throw") != null) {
            throw new IOException("expected by the test");
          }
        });
    try (var socket = new Socket("127.0.0.1", tomcat.getConnector().getLocalPort())) {
      socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(UTF_8));
      var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      assertEquals("HTTP/1.1 101", lines.readLine().strip());
      assertTrue(lines.lines().anyMatch("hello"::equals));
    }
    get("/?throw=1").getResponseCode();
    assertEquals(0, awaitBad("http", 2));
    assertEquals(0, work("failed"));
    assertEquals(List.of(), RouteLines.counts(fake));
  }

  private int work(String counter) {
    var measures = Json.object();
    fake.signals.work.describe(measures);
    return measures.get("work").get(counter).asInt();
  }

  private void serve(Duration slow, Filter application) throws Exception {
    // Starts a response before the clock does, so that the machine's speed has no part.
    Filter flusher =
        (request, response, chain) -> {
          if (request.getParameter("flushed") != null) {
            response.flushBuffer();
          }
          chain.doFilter(request, response);
        };
    System.setProperty("catalina.home", folder.toString());
    tomcat.setBaseDir(folder.toString());
    tomcat.setPort(0);
    tomcat.getConnector().setProperty("address", "127.0.0.1");
    tomcat
        .addContext("", null)
        .addServletContainerInitializer(
            (classes, context) -> {
              var servlet =
                  context.addServlet(
                      "unreached", new org.apache.catalina.servlets.DefaultServlet());
              servlet.addMapping("/");
              servlet.setAsyncSupported(true);
              for (Filter filter : List.of(flusher, new GuardianFilter(fake, slow), application)) {
                var added = context.addFilter(filter.toString(), filter);
                added.setAsyncSupported(true);
                added.addMappingForUrlPatterns(
                    java.util.EnumSet.allOf(DispatcherType.class), true, "/*");
              }
            },
            null);
    tomcat.start();
  }

  private HttpURLConnection get(String path) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + path);
    return (HttpURLConnection) uri.toURL().openConnection();
  }

  private int awaitBad(String signal, int total) throws InterruptedException {
    while (fake.signals.counts(0).path(signal).path("total").asInt() < total) {
      Thread.sleep(10);
    }
    assertEquals(total, fake.signals.counts(0).path(signal).path("total").asInt());
    return fake.signals.counts(0).path(signal).path("bad").asInt();
  }
}
