package shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import com.ulisesbocchio.jasyptspringboot.annotation.EnableEncryptableProperties;
import guardian.config.FakeGuardian;
import guardian.config.Guardian;
import guardian.config.GuardianException;
import guardian.config.Live;
import guardian.config.spring.LiveProperties;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jasypt.encryption.StringEncryptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Uses the installed packages against the server that the GUARDIAN_* variables name. */
@Timeout(300)
class ProofTest {
  @ConfigurationProperties("limits")
  record Limits(@Min(1) int maxItems) {}

  @EnableAutoConfiguration
  static class Application {
    public static void main(String[] arguments) throws IOException {
      try (var context = start(null, arguments)) {
        System.out.println("max " + get(context, "/") + get(context, "/actuator/health/guardian"));
      }
    }

    @Bean
    HealthIndicator queue(Live<Limits> limits) {
      return () -> Health.status(limits.get().maxItems() == 13 ? "DOWN" : "UP").build();
    }

    @Bean
    Live<Limits> limits(LiveProperties properties) {
      return properties.bind(Limits.class);
    }
  }

  @EnableEncryptableProperties
  static class Jasypt {}

  @RestController
  record Endpoint(Live<Limits> limits) {
    @GetMapping("/")
    Callable<Integer> max() {
      return () -> limits.get().maxItems();
    }
  }

  private static final Path LOG = Path.of("target/spring.log");
  private static final String PROJECT = System.getenv("GUARDIAN_PROJECT");

  @Test
  void springBootTakesAndRejectsChanges() throws Exception {
    guardian("set", "base", "{\"limits\": {\"max_items\": 5}}");
    guardian("set", "web", "{\"limits\": {\"max_items\": 10}}");
    try (var context =
        start(null, "--spring.config.import=guardian:base,guardian:" + PROJECT + "/default/web")) {
      assertEquals("10", get(context, "/"));
      guardian("set", "web", "{}");
      await(() -> get(context, "/"), "5");
      String outcome =
          guardian("set", "web", "{\"limits.max-items\": 0}", "--stages", "100%", "--wait");
      assertTrue(outcome.contains("maxItems must be greater than or equal to 1"), outcome);
      outcome = guardian("set", "web", "{\"limits.max-items\": 13}", "--stages", "100%", "--wait");
      assertTrue(outcome.contains("health is down: queue"), outcome);
      outcome =
          guardian("set", "web", "{\"server.shutdown\": \"soon\"}", "--stages", "100%", "--wait");
      assertTrue(outcome.contains("web: server.shutdown: "), outcome);
      assertEquals("5", get(context, "/"));
      assertTrue(get(context, "/actuator/configprops/limits").contains("\"maxItems\":5"));
      await(() -> guardian("instance", "list", "-o", "json"), "http_slow");
    }
    assertFalse(guardian("instance", "list").contains(":proof:"));
  }

  @Test
  void changesPassThroughJasypt() throws Exception {
    String document = "{\"limits.max-items\": \"%s\"}";
    guardian("set", "coded", document.formatted("10"));
    try (var context =
        start(
            null,
            "--spring.config.import=guardian:coded",
            "--spring.main.sources=" + Jasypt.class.getName(),
            "--jasypt.encryptor.password=proof")) {
      Object source = context.getEnvironment().getPropertySources().get("guardian:coded");
      assertTrue(source.getClass().getName().contains("Encryptable"));
      var encryptor = context.getBean(StringEncryptor.class);

      guardian("set", "coded", document.formatted("ENC(" + encryptor.encrypt("20") + ")"));
      await(() -> get(context, "/"), "20");

      String invalid = document.formatted("ENC(" + encryptor.encrypt("0") + ")");
      String outcome = guardian("set", "coded", invalid, "--stages", "100%", "--wait");
      assertTrue(outcome.contains("maxItems must be greater than or equal to 1"), outcome);

      invalid = "{\"limits.max-items\": 1, \"server.shutdown\": \"soon\"}";
      outcome = guardian("set", "coded", invalid, "--stages", "100%", "--wait");
      assertTrue(outcome.contains("coded: server.shutdown: "), outcome);
    }
  }

  @Test
  void springBootRunsOnAnOfflineFile(@TempDir Path folder) throws Exception {
    String file = folder.resolve("dev.ndjson").toString();
    guardian("set", "offline", "{\"limits.max-items\": 4}");
    guardian("export", file);
    var command = java(Application.class.getName(), "--spring.config.import=guardian:offline");
    command.environment().keySet().removeIf(name -> name.startsWith("GUARDIAN_"));
    command.environment().put("GUARDIAN_OFFLINE_FILE", file);

    String output = new String(command.start().getInputStream().readAllBytes(), UTF_8);
    for (String part : List.of("GUARDIAN_OFFLINE_FILE", "max 4", "\"source\":\"file\"")) {
      assertTrue(output.contains(part), output);
    }
  }

  @Test
  void theOtherStarterNamesTheRightOne() throws Exception {
    var command = java(Application.class.getName());
    command
        .environment()
        .compute(
            "CLASSPATH",
            (name, path) ->
                path.replaceAll(
                    "guardian-spring-boot4?-starter", System.getProperty("other.starter")));

    String output = new String(command.start().getInputStream().readAllBytes(), UTF_8);
    assertTrue(
        output.contains("replace the dependency " + System.getProperty("other.starter")), output);
  }

  @Test
  void springBootStaysUpWithoutTheCluster() throws Exception {
    String state =
        """
        event: state
        data: {"revision":1,"full":true,"put":[{"key":"web","content":{"limits.max-items":3}}]}
        id: 1

        """;
    HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    var isAway = new AtomicBoolean();
    node.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
            exchange.sendResponseHeaders(isAway.get() ? 502 : 200, 0);
            exchange.getResponseBody().write(state.getBytes(UTF_8));
          }
        });
    node.start();
    String server = "http://127.0.0.1:" + node.getAddress().getPort();
    Guardian.builder().servers(server).service("proof").keys("web").open().close();
    isAway.set(true);
    try (var context =
        start(null, "--spring.config.import=guardian:web", "--guardian.server=" + server)) {
      assertEquals("3", get(context, "/"));
      JsonNode health = new ObjectMapper().readTree(get(context, "/actuator/health/guardian"));
      assertTrue(Files.readString(LOG).contains("starting from the cache"));
      assertEquals("UP", health.get("status").asText());
      assertEquals("cache", health.at("/details/source").asText());
      assertTrue(health.at("/details/fromCache").asBoolean());
      assertTrue(health.at("/details/connectionError").asText().contains(server));
    } finally {
      node.stop(0);
    }
  }

  @Test
  void springBootRunsOnAFakeAndRejectsAfterAFailedStart() throws Exception {
    var fake = FakeGuardian.of(Map.of("web", "{\"limits.max-items\": 0}"));
    String imports = "--spring.config.import=guardian:web,optional:guardian:absent";
    assertThrows(RuntimeException.class, () -> start(fake, imports));
    assertTrue(Files.readString(LOG).contains("guardian:absent has no properties yet"));
    assertTrue(fake.status().rejectedKeys().get("web").contains("the start failed"));
    try (var context = start(fake, imports, "--limits.max-items=7")) {
      String warning = "limits.max-items of guardian:web is overridden by commandLineArgs";
      assertTrue(Files.readString(LOG).contains(warning));
      assertEquals("7", get(context, "/"));
    }
  }

  @Test
  void springBootRunsWithoutAnImport() throws Exception {
    try (var context = start(null, "--limits.max-items=7")) {
      assertEquals("7", get(context, "/"));
    }
  }

  @Test
  void aGeneratedTypeKeepsTheBoundsOfItsSchema() {
    var fake = FakeGuardian.of(Map.of("a", "{\"max_items\": 10}"));
    assertEquals(10L, fake.bind("a", shop.generated.Limits.class).get().getMaxItems());
    assertThrows(GuardianException.class, () -> fake.set("a", "{\"max_items\": 0}"));
    assertThrows(GuardianException.class, () -> fake.set("a", "{}"));
  }

  @Test
  void theReadmeLeadsToALiveValueAndARejection() throws Exception {
    guardian("set", "checkout.limits", "{\"max_items\": 10}");
    String key =
        guardian(
            "api-key",
            "create",
            "checkout-" + SpringBootVersion.getVersion(),
            "-o",
            "raw",
            "--permission",
            "config:document:read",
            "--permission",
            "fleet:instance:report");
    Path log = Path.of("target/readme.log");
    var command = java("Main.java");
    command.environment().put("GUARDIAN_TOKEN", key.strip());
    Process program = command.redirectOutput(log.toFile()).start();
    try {
      await(() -> Files.readString(log), "max_items=10");
      guardian("set", "checkout.limits", "{\"max_items\": 20}", "--wait");
      await(() -> Files.readString(log), "max_items=20");
      String outcome =
          guardian("set", "checkout.limits", "{\"max_items\": 1.5}", "--stages", "100%", "--wait");
      assertTrue(outcome.contains("/max_items: 1.5 does not fit the type int"), outcome);
    } finally {
      program.destroy();
      program.waitFor();
    }
  }

  private static ConfigurableApplicationContext start(Guardian fake, String... arguments) {
    var application = new SpringApplication(Application.class, Endpoint.class);
    application.setDefaultProperties(
        Map.of(
            "spring.application.name",
            "proof",
            "server.address",
            "127.0.0.1",
            "server.port",
            "0",
            "logging.level.root",
            "warn",
            "logging.file.name",
            LOG.toString(),
            "management.endpoint.health.show-details",
            "always",
            "management.endpoint.configprops.show-values",
            "always",
            "management.endpoints.web.exposure.include",
            "health,configprops"));
    if (fake != null) {
      application.addBootstrapRegistryInitializer(
          registry -> registry.register(Guardian.class, context -> fake));
    }
    return application.run(arguments);
  }

  private static ProcessBuilder java(String... arguments) {
    var command = new ProcessBuilder("java", "-XX:TieredStopAtLevel=1").redirectErrorStream(true);
    command.command().addAll(List.of(arguments));
    command.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    return command;
  }

  private static String get(ConfigurableApplicationContext context, String path)
      throws IOException {
    String port = context.getEnvironment().getProperty("local.server.port");
    try (InputStream body = URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  private static String guardian(String... arguments) throws IOException {
    var command = new ProcessBuilder(System.getenv("GUARDIAN_BIN")).redirectErrorStream(true);
    command.command().addAll(List.of(arguments));
    return new String(command.start().getInputStream().readAllBytes(), UTF_8);
  }

  private static void await(Callable<String> text, String part) throws Exception {
    String seen;
    for (int left = 300; !(seen = text.call()).contains(part); left--) {
      assertTrue(left > 0, part + " is not in " + seen);
      Thread.sleep(200);
    }
  }
}
