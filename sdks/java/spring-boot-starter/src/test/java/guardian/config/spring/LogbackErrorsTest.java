package guardian.config.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import guardian.config.Guardian;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.logging.LoggingInitializationContext;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ConfigurableApplicationContext;

/** Logs in a small application, and looks at its reports. */
@Timeout(300)
class LogbackErrorsTest {
  @ImportAutoConfiguration(GuardianAutoConfiguration.class)
  static class Application {}

  private final LoggerContext loggers = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final ListAppender<ILoggingEvent> records = new ListAppender<>();
  @TempDir Path cache;
  private ScriptedNode node;
  private ConfigurableApplicationContext context;

  @BeforeEach
  void start() throws IOException {
    node = new ScriptedNode();
    node.set("{}");
    var builder = Guardian.builder().servers(node.url()).project("p").token("t");
    builder.cacheDir(cache).timeout(Duration.ofMinutes(1));
    var application = new SpringApplication(Application.class);
    application.addBootstrapRegistryInitializer(
        registry -> registry.register(Guardian.Builder.class, bootstrap -> builder));
    context =
        application.run(
            "--spring.config.import=guardian:web",
            "--spring.main.banner-mode=off",
            "--spring.main.lazy-initialization=true",
            "--logging.level.root=off");
  }

  @AfterEach
  void stop() {
    context.close();
    node.close();
  }

  @Test
  void recordsCountAndAreLoggedAsBefore() throws InterruptedException {
    Logger audit = recordedLogger("audit");
    assertTrue(audit.isErrorEnabled());
    audit.warn("slow");
    audit.error("lost {}", 7);
    audit.atError().log("fluent");
    audit.error(null, new IOException());
    loggers.getLogger("switched.off").error("hidden");
    recordedLogger("guardian.config").error("own");

    assertEquals(3, reportedErrors());
    assertEquals(
        List.of("slow", "lost 7", "fluent", "null", "own"),
        records.list.stream()
            .map(record -> String.valueOf(record.getFormattedMessage()))
            .limit(5)
            .toList());
  }

  @Test
  void countingGoesOnAfterLoggingIsInitialisedAgain() throws InterruptedException {
    recordedLogger("audit").error("before");
    LoggingSystem system = context.getBean(LoggingSystem.class);
    system.cleanUp();
    system.beforeInitialize();
    system.initialize(new LoggingInitializationContext(context.getEnvironment()), null, null);
    assertEquals(1, reportedErrors());

    recordedLogger("audit").error("after");
    assertEquals(2, reportedErrors());
  }

  @Test
  void aClientAttachesOnceAndDetachesAfterItsLastReport() throws InterruptedException {
    Guardian guardian = context.getBean(Guardian.class);
    LogbackErrors.attach(guardian);
    assertEquals(1, loggers.getTurboFilterList().size());
    assertEquals(0, reportedErrors());

    recordedLogger("audit").error("last");
    guardian.close();
    node.await(report -> report.at("/signals/logs/bad").asInt() == 1);
    assertEquals(List.of(), loggers.getTurboFilterList());
  }

  private Logger recordedLogger(String name) {
    records.start();
    Logger logger = loggers.getLogger(name);
    logger.setLevel(Level.WARN);
    logger.setAdditive(false);
    logger.addAppender(records);
    return logger;
  }

  /**
   * A report that was under way may have the next revision with older counters, so it takes two.
   */
  private int reportedErrors() throws InterruptedException {
    node.set("{}");
    node.await(report -> true);
    node.set("{}");
    return node.await(report -> true).at("/signals/logs/bad").asInt(-1);
  }
}
