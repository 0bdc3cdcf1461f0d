package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import guardian.config.FakeGuardian;
import guardian.config.Guardian;
import guardian.config.GuardianException;
import guardian.config.Integration;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.boot.ExitCodeEvent;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ClassUtils;

/** Takes the client through the start, the run and the end of an application. */
final class ApplicationLifecycle implements ApplicationListener<ApplicationEvent>, Ordered {
  private static final boolean HAS_ACTUATOR =
      ClassUtils.isPresent(Boot.HEALTH_INDICATOR, ApplicationLifecycle.class.getClassLoader());

  final Guardian guardian;
  final ImportedConfigs configs;

  private final Integration integration;
  private ConfigurableApplicationContext context;

  /** The imports that Spring Boot has put into the environment. */
  private List<String> activeKeys;

  /** The documents from which the beans are created. */
  private JsonNode initial;

  /** The logging levels that Spring Boot has applied. */
  private Map<String, LogLevel> initialLevels;

  /** It is null during the start. */
  private volatile Guardian.HealthCheck health;

  private volatile int exitCode;
  private volatile boolean hasEnded;

  /** Takes a function that opens the client with a default health check. */
  ApplicationLifecycle(Function<Guardian.HealthCheck, Guardian> open) {
    guardian = open.apply(this::checkHealth);
    configs = new ImportedConfigs(guardian);
    integration = configs.integration;
  }

  /** Puts the documents of a fake in the places of imports that are switched off. */
  static ApplicationLifecycle ofFake(FakeGuardian fake, ConfigurableApplicationContext context) {
    var lifecycle = new ApplicationLifecycle(health -> fake);
    lifecycle.initialLevels = LoggingLevels.read(context.getEnvironment());
    for (String key : ImportedConfigs.keysIn(context.getEnvironment())) {
      GuardianPropertySource source = lifecycle.configs.load(key, true);
      context.getEnvironment().getPropertySources().replace(source.getName(), source);
    }
    lifecycle.attach(context);
    return lifecycle;
  }

  /** Returns to the cached documents if the stable ones differ, and fail a trial. */
  void recover(ConfigurableEnvironment environment, Supplier<List<Trial>> trials) {
    ObjectNode cached = configs.stableDocuments();
    for (String key : configs.sources.keySet()) {
      integration.fallback(key).ifPresent(document -> cached.set(key, document));
    }
    if (!cached.equals(configs.stableDocuments())) {
      validate(new Trials(environment, configs, cached, trials.get()));
    }
    initial = configs.stableDocuments();
    configs.sources.forEach((key, source) -> source.usage.startWith(initial.get(key)));
  }

  void handOver(ConfigurableApplicationContext application) {
    application.getBeanFactory().registerSingleton("guardian", guardian);
    initialLevels = LoggingLevels.read(application.getEnvironment());
    attach(application);
  }

  private void attach(ConfigurableApplicationContext application) {
    context = application;
    initial = configs.stableDocuments();
    activeKeys = ImportedConfigs.keysIn(context.getEnvironment());
    context.getBeanFactory().registerSingleton("guardianLifecycle", this);
    context.addApplicationListener(this);
  }

  void beforeBeans() {
    // A child context inherits this object, but has no part in the start.
    if (health == null) {
      configs.findDecryption(context);
      context.getBeanProvider(LoggingSystem.class).ifUnique(this::followLoggingLevels);
      recover(context.getEnvironment(), () -> new BeanTrials(context).find());
    }
  }

  private void followLoggingLevels(LoggingSystem system) {
    ConfigurableEnvironment environment = context.getEnvironment();
    LoggerGroups groups =
        context.getBeanProvider(LoggerGroups.class).getIfUnique(LoggerGroups::new);
    new LoggingLevels(system, groups, initialLevels)
        .follow(configs.bind(environment, LoggingLevels::read));
  }

  void fail(Throwable failure) {
    hasEnded = true;
    String reason = NestedExceptionUtils.getMostSpecificCause(failure).toString();
    if (health == null) {
      reason = "the start failed: " + reason;
      guardian.reject(reason); // The crash alone does not name the keys.
    }
    integration.crash(reason);
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event.getSource() != context) {
      return;
    }
    if (event instanceof ContextRefreshedEvent) {
      finishStart();
    } else if (event instanceof ExitCodeEvent exit) {
      exitCode = exit.getExitCode();
    } else if (event instanceof ContextClosedEvent) {
      hasEnded = true;
      if (exitCode != 0) {
        integration.crash("the application exits with the status " + exitCode);
      } else {
        guardian.close();
      }
    }
  }

  /** The client must be closed before another listener turns the health down for the shutdown. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  private void finishStart() {
    if (!ImportedConfigs.keysIn(context.getEnvironment()).containsAll(activeKeys)) {
      throw new IllegalStateException(
          "cannot follow " + activeKeys + ": a property source was removed or renamed");
    }

    List<Trial> trials = new BeanTrials(context).find();
    try {
      validate(new Trials(context.getEnvironment(), configs, initial, trials));
    } catch (GuardianException e) {
      System.getLogger("guardian.config")
          .log(Level.WARNING, "an invalid change arrived during the start: " + e.getMessage());
      validate(new Trials(context.getEnvironment(), configs, configs.stableDocuments(), trials));
    }

    var usages = new HashMap<String, PropertyUsage>();
    configs.sources.forEach((key, source) -> usages.put(key, source.usage));
    configs.sources.values().forEach(this::watchOverrides);
    health = HAS_ACTUATOR ? new ActuatorCheck(context) : () -> {};
    integration.finishStart(usages);
  }

  private void watchOverrides(GuardianPropertySource source) {
    var overrides = new Overrides(context.getEnvironment(), source.getName());
    source.usage.finishStart(overrides);
    integration.validate(
        List.of(source.key),
        documents -> {
          overrides.warnAbout(documents.get(source.key));
          return true;
        });
  }

  private void validate(Trials trials) {
    integration.validate(
        configs.sources.keySet(),
        documents -> {
          if (!hasEnded) {
            trials.check(documents);
          }
          return true;
        });
  }

  private void checkHealth() throws Exception {
    if (health == null) {
      throw new IllegalStateException("the application is starting");
    }
    health.check();
  }
}
