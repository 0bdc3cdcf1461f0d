package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.reactive.handler.SimpleUrlHandlerMapping;
import org.springframework.web.reactive.socket.WebSocketHandler;
import org.springframework.web.reactive.socket.server.WebSocketService;
import org.springframework.web.reactive.socket.server.support.HandshakeWebSocketService;
import org.springframework.web.reactive.socket.server.upgrade.ReactorNettyRequestUpgradeStrategy;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.WebFilter;
import org.springframework.web.servlet.ModelAndView;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Spring Boot's own routers and error pages. It is in the SDK's package to read the counts. */
@Timeout(300)
class SpringRoutesTest {
  @RestController
  record Orders(Guardian guardian) {
    @GetMapping("/orders/{id}")
    String order(@PathVariable String id) {
      return switch (id) {
        case "broken" -> throw new IllegalStateException("expected by the test");
        case "gone" -> throw new ResponseStatusException(HttpStatus.GONE);
        case "handled" -> throw new ArithmeticException();
        default -> "an order";
      };
    }

    @GetMapping("/cart")
    String cart() {
      guardian.flags().isOn("cart");
      return "a cart";
    }

    @ExceptionHandler(ArithmeticException.class)
    ResponseEntity<String> redirect() {
      return ResponseEntity.status(HttpStatus.FOUND).build();
    }
  }

  @EnableAutoConfiguration
  @RestController
  static class Mvc {
    @Bean
    Filter login() {
      return (request, response, chain) -> {
        if (request.getParameter("refuse") == null) {
          chain.doFilter(request, response);
        } else {
          ((HttpServletResponse) response).sendError(401);
        }
      };
    }

    @GetMapping("/later")
    Callable<String> later() {
      return () -> {
        throw new IllegalStateException("expected by the test");
      };
    }

    @GetMapping("/home")
    ModelAndView home() {
      return new ModelAndView("forward:/orders/1");
    }
  }

  @EnableAutoConfiguration
  @RestController
  static class Reactive implements WebFluxConfigurer {
    final Sinks.Empty<String> cut = Sinks.empty();

    /** The default would be Tomcat's, because that is on the class path too. */
    @Override
    public WebSocketService getWebSocketService() {
      return new HandshakeWebSocketService(new ReactorNettyRequestUpgradeStrategy());
    }

    @Bean
    WebFilter login() {
      return (exchange, chain) ->
          exchange.getRequest().getQueryParams().containsKey("refuse")
              ? Mono.error(new ResponseStatusException(HttpStatus.UNAUTHORIZED))
              : chain.filter(exchange);
    }

    @Bean
    SimpleUrlHandlerMapping sockets() {
      WebSocketHandler failing = session -> Mono.error(new IllegalStateException("expected"));
      return new SimpleUrlHandlerMapping(Map.of("/socket", failing), -1);
    }

    @GetMapping("/never")
    Mono<String> never() {
      return Mono.never();
    }

    @GetMapping(path = "/stream", produces = "text/event-stream")
    Flux<String> stream() {
      return Flux.just("first").concatWith(cut.asMono());
    }
  }

  private static final String FLAG =
      "{\"state\": \"ENABLED\", \"variants\": {\"on\": true}, \"defaultVariant\": \"on\"}";

  private final FakeGuardian fake = FakeGuardian.of(Map.of("cart", FLAG));
  private ConfigurableApplicationContext context;
  private int requests;

  @AfterEach
  void stop() {
    context.close();
  }

  @Test
  void springMvcHasItsPatterns() throws Exception {
    start(WebApplicationType.SERVLET, Mvc.class);
    assertCommonRoutes();

    get("/later", 500);
    get("/home", 200);
    assertCounted("GET /later [0, 0, 0, 1]");
    assertCounted("GET /home [1, 0, 0, 0]");
  }

  @Test
  void webFluxHasItsPatternsAndNoticesHowAResponseEnds() throws Exception {
    start(WebApplicationType.REACTIVE, Reactive.class);
    assertCommonRoutes();

    Socket leaving = send("/never", "");
    await(() -> openWork() == 1);
    leaving.close();
    await(() -> openWork() == 0);

    try (Socket stream = send("/stream", "")) {
      assertEquals(200, status(stream));
      assertEquals(0, openWork());
    }
    awaitResult();
    try (Socket stream = send("/stream", "")) {
      assertEquals(200, status(stream));
      context.getBean(Reactive.class).cut.tryEmitError(new IllegalStateException("expected"));
      awaitResult();
    }
    assertCounted("GET /stream [1, 0, 0, 1]");

    String handshake =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";
    try (Socket socket = send("/socket", handshake)) {
      assertEquals(101, status(socket));
    }
    awaitResult();
    assertCounted("* [3, 1, 2, 2]");
    assertEquals(2, work().get("failed").asInt());
  }

  private void assertCommonRoutes() throws Exception {
    get("/orders/1", 200);
    get("/orders/broken", 500);
    get("/orders/gone", 410);
    get("/orders/handled", 302);
    get("/orders/1?refuse=1", 401);
    get("/wp-admin", 404);
    get("/cart", 200);

    assertEquals(
        List.of(
            "* [2, 1, 2, 1]",
            "GET /orders/{id} [1, 1, 2, 1]",
            "GET /cart [1, 0, 0, 0]",
            "GET /cart on [1, 0, 0, 0]",
            "* on [1, 0, 0, 0]"),
        counts());
    assertEquals(1, work().get("failed").asInt());
  }

  private void start(WebApplicationType type, Class<?> source) {
    var application = new SpringApplication(source, Orders.class);
    application.setWebApplicationType(type);
    application.addInitializers(
        created -> created.getBeanFactory().registerSingleton("fake", fake));
    if (type == WebApplicationType.REACTIVE) {
      // Spring Boot would prefer Tomcat, which an application on WebFlux usually lacks.
      String module =
          SpringBootVersion.getVersion().startsWith("3") ? "web.embedded.netty" : "reactor.netty";
      String name = "org.springframework.boot." + module + ".NettyReactiveWebServerFactory";
      application.addInitializers(created ->
          ((GenericApplicationContext) created)
              .registerBeanDefinition("netty", new RootBeanDefinition(name)));
    }
    context =
        application.run(
            "--server.address=127.0.0.1", "--server.port=0", "--logging.level.root=off");
  }

  private void get(String path, int expected) throws Exception {
    try (Socket socket = send(path, "Connection: close\r\n")) {
      assertEquals(expected, status(socket), path);
      awaitResult();
    }
  }

  private Socket send(String path, String headers) throws IOException {
    int port = context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    var socket = new Socket("127.0.0.1", port);
    String head = "GET " + path + " HTTP/1.1\r\nHost: shop\r\n" + headers + "\r\n";
    socket.getOutputStream().write(head.getBytes(UTF_8));
    return socket;
  }

  private static int status(Socket socket) throws IOException {
    byte[] start = socket.getInputStream().readNBytes("HTTP/1.1 200".length());
    return Integer.parseInt(new String(start, UTF_8).split(" ")[1]);
  }

  private void awaitResult() throws InterruptedException {
    requests++;
    await(() -> fake.signals.counts(0).at("/http/total").asInt() >= requests);
  }

  private void assertCounted(String line) {
    assertTrue(counts().contains(line), counts().toString());
  }

  /** Returns each route with its successes, redirects, client errors and failures. */
  private List<String> counts() {
    synchronized (fake.changes.routes) {
      return fake.changes.routes.entries().map(SpringRoutesTest::line).toList();
    }
  }

  private static String line(Tally tally) {
    String variant = tally.key.variant() == null ? " " : " " + tally.key.variant() + " ";
    return tally.key.name() + variant + Arrays.toString(tally.past(System.nanoTime()).counts());
  }

  private JsonNode work() {
    var measures = Json.object();
    fake.signals.work.describe(measures);
    return measures.get("work");
  }

  /** In an hour, all open work is stuck. */
  private long openWork() {
    return fake.signals.work.totals(System.nanoTime() + 3600_000_000_000L).stuck();
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(10);
    }
  }
}
