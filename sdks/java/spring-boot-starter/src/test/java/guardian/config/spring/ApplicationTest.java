package guardian.config.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.Guardian;
import guardian.config.Live;
import jakarta.validation.constraints.Min;
import java.io.IOException;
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
import org.springframework.boot.actuate.health.DefaultHealthContributorRegistry;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthContributorRegistry;
import org.springframework.boot.actuate.health.HealthIndicator;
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
    HealthContributorRegistry health(Live<Limits> limits) {
      HealthIndicator queue = () -> Health.status(limits.get().max() == 13 ? "DOWN" : "UP").build();
      HealthIndicator ready = () -> Health.status(limits.get().max() == 7 ? "DOWN" : "UP").build();
      HealthIndicator mail = () -> Health.down().build();
      return new DefaultHealthContributorRegistry(
          Map.of("queue", queue, "readinessState", ready, "mail", mail));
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
    assertTrue(node.hasGoodbye());
  }

  @Test
  void beansGetStableValuesAndNeedARestart() throws Exception {
    node.set("{'shards': 1}");
    node.stage("{'shards': 2}");
    try (var context = start()) {
      assertEquals(100, context.getBean("share"));
      assertFalse(needsRestart("{'shards': 1, 'limits.max': 3}"));
      assertTrue(needsRestart("{'shards': 2}"));
      assertTrue(needsRestart("{'shards': 1, 'logging.level.shop': 'warn'}"));
      assertFalse(needsRestart("{'shards': 1}"));

      SpringApplication.exit(context, () -> 3);
      assertContains(node.await(report -> report.has("crash")).get("crash"), "status 3");
    }
  }

  @Test
  void aFailedStartSaysWhyAndTheCacheStartsTheNextOnes() throws Exception {
    node.set("{'db.pool': 5}");
    start().close();

    node.set("{'shards': 0}");
    assertThrows(RuntimeException.class, this::start);
    assertContains(node.await(report -> report.has("crash")).get("crash"), "/ by zero");
    assertFalse(node.hasGoodbye());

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

  private ConfigurableApplicationContext start() {
    var builder = Guardian.builder().servers(node.url()).project("p").token("t").cacheDir(cache);
    builder.timeout(Duration.ofMinutes(1));
    var application = new SpringApplication(Application.class);
    application.addBootstrapRegistryInitializer(
        registry -> registry.register(Guardian.Builder.class, context -> builder));
    return application.run(
        "--spring.config.import=guardian:web",
        "--spring.main.banner-mode=off",
        "--logging.level.root=off");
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
