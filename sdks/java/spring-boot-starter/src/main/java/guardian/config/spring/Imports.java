package guardian.config.spring;

import guardian.config.Guardian;
import guardian.config.GuardianException;
import guardian.config.Integration;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.boot.ConfigurableBootstrapContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;

/** Collects the imported keys, opens one client for them, and hands it to the application. */
final class Imports {
  private final ConfigurableBootstrapContext bootstrap;
  private final Guardian.Builder builder;
  private final Set<String> keys = new HashSet<>();
  private String environment;
  private ApplicationLifecycle lifecycle;
  private GuardianException failure;

  Imports(ConfigurableBootstrapContext bootstrap, Binder binder) {
    this.bootstrap = bootstrap;
    builder = bootstrap.getOrElseSupply(Guardian.Builder.class, Guardian::builder);
    binder.bind("spring.application.name", String.class).ifBound(builder::service);
    binder.bind("guardian.server", String[].class).ifBound(builder::servers);
    binder.bind("guardian.project", String.class).ifBound(builder::project);
    binder.bind("guardian.environment", String.class).ifBound(builder::environment);
    binder.bind("guardian.token", String.class).ifBound(builder::token);
    binder.bind("guardian.prefixes", String[].class).ifBound(builder::prefixes);
    binder.bind("guardian.consumers", String[].class).ifBound(builder::consumers);
    binder
        .bind("guardian.labels", Bindable.mapOf(String.class, String.class))
        .ifBound(builder::labels);
    binder.bind("guardian.cache-secrets", Boolean.class).ifBound(builder::cacheSecrets);
  }

  /** Returns the key of a location. */
  String add(String location) {
    String[] parts = location.split("/", 3);
    if (parts.length == 3) {
      String named = parts[0] + "/" + parts[1];
      if (!named.equals(environment) && (environment != null || lifecycle != null)) {
        throw new IllegalArgumentException(
            "guardian:" + location + " must name the same environment as the first import");
      }
      environment = named;
      builder.project(parts[0]).environment(parts[1]);
    }
    String key = parts.length == 3 ? parts[2] : location;
    if (key.isEmpty()) {
      throw new IllegalArgumentException("write guardian:KEY or guardian:PROJECT/ENVIRONMENT/KEY");
    }
    keys.add(key);
    return key;
  }

  /**
   * Tries to connect only once, so that several optional imports do not each wait for the timeout.
   */
  GuardianPropertySource load(String key) {
    if (lifecycle == null && failure == null) {
      try {
        lifecycle = new ApplicationLifecycle(this::open);
        bootstrap.addCloseListener(event -> lifecycle.handOver(event.getApplicationContext()));
        Guardian guardian = lifecycle.guardian;
        if (guardian.status().fromCache()) {
          warn("starting from the cache: " + guardian.status().connectionError().orElse(""));
        }
      } catch (GuardianException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
    return lifecycle.load(key);
  }

  void beforeLogging(ConfigurableEnvironment properties) {
    if (lifecycle != null) {
      lifecycle.recover(properties, () -> List.of(Trial.LOGGING_LEVELS));
      lifecycle
          .guardian
          .status()
          .rejectedKeys()
          .values()
          .forEach(reason -> warn("rejected " + reason));
    }
  }

  void fail(Throwable cause) {
    if (lifecycle != null) {
      lifecycle.fail(cause);
    }
  }

  /** Warns later, because Spring Boot discards what is logged while it loads its imports. */
  void warn(String message) {
    bootstrap.addCloseListener(
        event -> System.getLogger("guardian.config").log(Level.WARNING, message));
  }

  private Guardian open(Guardian.HealthCheck health) {
    builder.keys(keys.toArray(String[]::new));
    return bootstrap.getOrElseSupply(Guardian.class, () -> Integration.open(builder, health));
  }
}
