package guardian.config.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.FakeGuardian;
import guardian.config.Guardian;
import guardian.config.Live;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.convert.converter.Converter;
import org.springframework.validation.annotation.Validated;

/** Runs a small application, and looks at its reports. */
@Timeout(300)
class ApplicationTest {
  record Size(int letters) {}

  @Validated
  @ConfigurationProperties("db")
  record Database(@Min(1) Integer pool, Size size) {}

  @ConfigurationProperties("limits")
  record Limits(int max) {}

  @ConfigurationProperties("mail")
  static class Mail {
    int port;

    public void setPort(int port) {
      this.port = port;
    }
  }

  @ConfigurationProperties("global")
  static class Global {
    static int port;

    public void setPort(int value) {
      port = value;
    }
  }

  @ImportAutoConfiguration(GuardianAutoConfiguration.class)
  @EnableConfigurationProperties({Database.class, Mail.class, Global.class})
  static class Application {
    @Value("${pause:1s}")
    Duration pause;

    @Bean
    @ConfigurationPropertiesBinding
    static Converter<String, Size> sizes() {
      return text -> new Size(text.length());
    }

    @Bean
    Integer share(@Value("${shards:1}") int shards) {
      return 100 / shards;
    }

    @Bean
    Live<Limits> limits(LiveProperties properties) {
      return properties.bind(Limits.class);
    }

    @Bean
    TestIndicators health(Live<Limits> limits) {
      var indicators = new TestIndicators();
      indicators.add("queue", () -> limits.get().max() != 13);
      indicators.add("readinessState", () -> limits.get().max() != 7);
      indicators.add("mail", () -> false);
      return indicators;
    }
  }

  @TempDir Path cache;
  private ScriptedNode node;

  @BeforeEach
  void startNode() throws IOException {
    node = new ScriptedNode();
  }

  @AfterEach
  void stopNode() {
    node.close();
  }

  @Test
  void candidatesAreTriedWithoutChangingBeans() throws Exception {
    node.set("{'mail.port': 25}");
    try (var context = start()) {
      assertRejected("{'db.pool': 0}", "db.pool");
      assertRejected("{'mail.port': 'x'}", "mail.port");
      assertRejected("{'logging.level.shop': 'WARNING'}", "logging.level.shop");
      assertRejected("{'pause': 'soon'}", "pause");
      assertRejected("{'shards': 1.5}", "shards");

      assertFalse(applied("{'db': {'pool': 2, 'size': 'XL'}, 'pause': '2s'}").has("unused"));
      assertFalse(applied("{'limits.max': 7, 'logging.level.shop': 'warn'}").has("unused"));
      assertTrue(applied("{'db.pool': 2, 'unknown': 1}").has("unused"));
      assertTrue(applied("{'mail.port': 1, 'global.port': 1}").has("unused"));
      assertEquals(25, context.getBean(Mail.class).port);
      assertEquals(0, Global.port);

      assertRejected("{'limits.max': 13}", "Actuator's health is down: queue");
    }
    assertTrue(node.hasShutdown());
  }

  @Test
  void beansGetStableValuesAndNeedARestart() throws Exception {
    node.set("{'shards': 1}");
    node.stage("{'shards': 2}");
    try (var context = start()) {
      assertEquals(100, context.getBean("share"));
      assertFalse(needsRestart("{'shards': 1, 'limits.max': 3}"));
      assertTrue(needsRestart("{'shards': 2}"));
      assertFalse(needsRestart("{'shards': 1, 'logging.level.shop': 'warn'}"));
      assertFalse(needsRestart("{'shards': 1}"));

      SpringApplication.exit(context, () -> 3);
      assertContains(node.await(report -> report.has("crash")).get("crash"), "status 3");
    }
  }

  @Test
  void aKeyIsListedIfOnlyAStartCanTestIt() throws Exception {
    node.set("{'db.pool': 5, 'logging.level.shop': 'info'}");
    try (var _ =
        run(builder().token("t"), "--spring.config.import=guardian:web", "--mail.port=25")) {
      node.await(report -> report.has("at_start"));
      assertFalse(applied("{'db.pool': 6, 'logging.level.shop': 'warn'}").has("at_start"));

      node.set("{'db.pool': 5, 'limits.max': 3}");
      assertFalse(node.await(report -> true).has("at_start"));
      assertContains(applied("{'db.pool': 6, 'limits.max': 3}").at("/at_start/0"), "web");
      assertFalse(applied("{'db.pool': 6, 'limits.max': 4}").has("at_start"));
      assertFalse(applied("{'db.pool': 5, 'limits.max': 3, 'mail.port': 26}").has("at_start"));
    }
  }

  @Test
  void aFailedStartSaysWhyAndTheCacheStartsTheNextOnes() throws Exception {
    node.set("{'db.pool': 5}");
    start().close();

    node.set("{'shards': 0}");
    assertThrows(RuntimeException.class, this::start);
    JsonNode crash = node.await(report -> report.has("crash"));
    assertContains(crash.get("crash"), "/ by zero");
    assertContains(crash.at("/at_start/0"), "web");
    assertFalse(crash.has("needs_restart"));
    assertFalse(node.hasShutdown());

    for (String invalid : List.of("db.pool", "logging.level.shop", "limits.max")) {
      node.set("{'" + invalid + "': 'x'}");
      try (var context = start()) {
        assertEquals(5, context.getBean(Database.class).pool(), invalid);
        JsonNode rejecting = node.await(report -> report.path("rejected").has(0));
        assertContains(rejecting.at("/rejected/0/reason"), invalid);
        assertTrue(applied("{'db.pool': 6}").path("rejected").isEmpty());
        assertFalse(needsRestart("{'db.pool': 5}"), invalid);
      }
    }
  }

  @Test
  void aProfileChoosesTheSettingsAndAddsImports(@TempDir Path folder) throws Exception {
    Files.writeString(folder.resolve("key"), "from-file");
    Files.writeString(
        folder.resolve("application.properties"),
        """
        spring.config.import=${import:guardian:web}
        spring.profiles.active=prod
        guardian.environment=test
        """);
    Files.writeString(
        folder.resolve("application-prod.properties"),
        """
        spring.config.import=optional:guardian:extra
        guardian.environment=live
        mail.port=25
        guardian.token-file=%s/key
        """
            .formatted(folder));
    String files = "--spring.config.location=" + folder + "/";
    node.set("{'db.pool': 5}");

    try (var context = run(builder(), files)) {
      assertEquals(5, context.getBean(Database.class).pool());
      for (String part : List.of("/live/", "extra", "Bearer from-file")) {
        assertTrue(node.request().contains(part), node.request());
      }
      assertFalse(needsRestart("{'db.pool': 5, 'mail.port': 26}"));
      assertTrue(needsRestart("{'db.pool': 6, 'mail.port': 26}"));
    }

    assertStartFails("write the import as guardian:KEY", files, "--import=guardian:p/test/web");
    assertStartFails("absent.pem", files, "--guardian.ca-file=absent.pem");
    node.set("{'guardian.project': 'other'}");
    assertStartFails("guardian.project changed after the import", files);
  }

  @Test
  void anOptionalImportConnectsLater() throws Exception {
    var impatient = builder().token("t").timeout(Duration.ofMillis(50));
    try (var context = run(impatient, "--spring.config.import=optional:guardian:web")) {
      Live<?> limits = context.getBean(Live.class);
      var indicator = context.getBean(Boot.UpIndicator.class);
      assertEquals(new Limits(0), limits.get());
      assertEquals("none", indicator.health().getDetails().get("source"));

      assertFalse(needsRestart("{'limits.max': 3}"));
      assertEquals(new Limits(3), limits.get());
      assertEquals("cluster", indicator.health().getDetails().get("source"));
      assertRejected("{'db.pool': 0}", "db.pool");
    }
  }

  @Test
  void onlyTheEndOfTheContextClosesTheClient() throws Exception {
    node.set("{'limits.max': 1}");
    Boot.UpIndicator indicator;
    try (var context = start()) {
      indicator = context.getBean(Boot.UpIndicator.class);
      context.stop();
      context.start();
      assertFalse(needsRestart("{'limits.max': 3}"));
      assertEquals(new Limits(3), context.getBean(Live.class).get());
    }
    assertTrue(
        indicator.health().getDetails().get("connectionError").toString().contains("closed"));
  }

  @Test
  void aDisabledImportHasAnEmptyFake() {
    try (var context =
        run(builder(), "--spring.config.import=guardian:web", "--guardian.enabled=false")) {
      context.getBean(FakeGuardian.class).set("web", "{\"limits.max\": 3}");
      assertEquals(new Limits(3), context.getBean(Live.class).get());
    }
  }

  private void assertStartFails(String words, String... arguments) {
    var failure = assertThrows(RuntimeException.class, () -> run(builder(), arguments));
    assertTrue(failure.getMessage().contains(words), failure.toString());
  }

  private ConfigurableApplicationContext start() {
    return run(builder().token("t"), "--spring.config.import=guardian:web");
  }

  private Guardian.Builder builder() {
    return Guardian.builder()
        .servers(node.url())
        .project("p")
        .cacheDir(cache)
        .timeout(Duration.ofMinutes(1));
  }

  private ConfigurableApplicationContext run(Guardian.Builder builder, String... arguments) {
    var application = new SpringApplication(Application.class);
    application.addBootstrapRegistryInitializer(
        registry -> registry.register(Guardian.Builder.class, context -> builder));
    application.setDefaultProperties(
        Map.of("spring.main.banner-mode", "off", "logging.level.root", "off"));
    return application.run(arguments);
  }

  private JsonNode verdict(String candidate, String expected) throws InterruptedException {
    node.stage(candidate);
    JsonNode decided = node.await(report -> report.path("changes").has(0));
    assertEquals(expected, decided.at("/changes/0/state").asText(), decided.toString());
    return decided;
  }

  private JsonNode applied(String candidate) throws InterruptedException {
    return verdict(candidate, "applied");
  }

  private void assertRejected(String candidate, String words) throws InterruptedException {
    assertContains(verdict(candidate, "rejected").at("/changes/0/reason"), words);
  }

  private boolean needsRestart(String document) throws InterruptedException {
    node.set(document);
    return node.await(report -> true).has("needs_restart");
  }

  private static void assertContains(JsonNode text, String words) {
    assertTrue(text.asText().contains(words), text.toString());
  }
}
