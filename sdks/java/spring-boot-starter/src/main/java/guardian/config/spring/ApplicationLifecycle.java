package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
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
      ClassUtils.isPresent(
          "org.springframework.boot.actuate.health.HealthContributorRegistry",
          ApplicationLifecycle.class.getClassLoader());

  final Guardian guardian;

  private final Integration integration;
  private final Map<String, GuardianPropertySource> sources = new HashMap<>();
  private ConfigurableApplicationContext context;

  /** The documents from which the beans are created. */
  private JsonNode initial;

  /** It is null during the start. */
  private volatile Guardian.HealthCheck health;

  private volatile int exitCode;
  private volatile boolean hasEnded;

  /** Takes a function that opens the client with a default health check. */
  ApplicationLifecycle(Function<Guardian.HealthCheck, Guardian> open) {
    guardian = open.apply(this::checkHealth);
    integration = new Integration(guardian);
  }

  GuardianPropertySource load(String key) {
    return sources.computeIfAbsent(key, absent -> new GuardianPropertySource(integration, key));
  }

  /** Returns to the cached documents if the stable ones differ, and fail a trial. */
  void recover(ConfigurableEnvironment environment, Supplier<List<Trial>> trials) {
    ObjectNode cached = stableDocuments();
    for (String key : sources.keySet()) {
      integration.fallback(key).ifPresent(document -> cached.set(key, document));
    }
    if (!cached.equals(stableDocuments())) {
      validate(new Trials(environment, cached, trials.get()));
    }
    initial = stableDocuments();
    sources.forEach((key, source) -> source.usage.startWith(initial.get(key)));
  }

  void handOver(ConfigurableApplicationContext application) {
    context = application;
    initial = stableDocuments();
    context.getBeanFactory().registerSingleton("guardian", guardian);
    context.getBeanFactory().registerSingleton("guardianLifecycle", this);
    context.addApplicationListener(this);
  }

  void beforeBeans() {
    // A child context inherits this object, but has no part in the start.
    if (health == null) {
      recover(context.getEnvironment(), () -> new BeanTrials(context).find());
    }
  }

  void fail(Throwable failure) {
    hasEnded = true;
    String reason = NestedExceptionUtils.getMostSpecificCause(failure).toString();
    if (health == null) {
      reason = "the start failed: " + reason;
      guardian.reject(reason); // An older server learns the reason only from this.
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
    List<Trial> trials = new BeanTrials(context).find();
    try {
      validate(new Trials(context.getEnvironment(), initial, trials));
    } catch (GuardianException e) {
      System.getLogger("guardian.config")
          .log(Level.WARNING, "an invalid change arrived during the start: " + e.getMessage());
      validate(new Trials(context.getEnvironment(), stableDocuments(), trials));
    }

    var usages = new HashMap<String, PropertyUsage>();
    sources.forEach((key, source) -> usages.put(key, source.usage));
    usages.values().forEach(PropertyUsage::finishStart);
    health = HAS_ACTUATOR ? new ActuatorCheck(context) : () -> {};
    integration.finishStart(usages);
  }

  private void validate(Trials trials) {
    integration.validate(
        sources.keySet(),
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

  private ObjectNode stableDocuments() {
    ObjectNode documents = JsonNodeFactory.instance.objectNode();
    sources.forEach((key, source) -> documents.set(key, source.getSource().get()));
    return documents;
  }
}
