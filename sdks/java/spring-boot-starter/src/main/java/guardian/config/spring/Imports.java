package guardian.config.spring;

import guardian.config.Guardian;
import guardian.config.GuardianException;
import guardian.config.Integration;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/** Collects the imported keys, opens one client for them, and hands it to the application. */
final class Imports {
  private final ConfigDataLocationResolverContext context;
  private final ClientSettings settings;
  private final Guardian.Builder builder;
  private final Set<String> keys = new HashSet<>();
  private String environment;
  private ApplicationLifecycle lifecycle;
  private GuardianException failure;

  Imports(ConfigDataLocationResolverContext context) {
    this.context = context;
    var bootstrap = context.getBootstrapContext();
    Preview preview = bootstrap.getOrElse(Preview.class, Preview.EMPTY);
    settings = new ClientSettings(preview.binder(), context.getBinder());
    builder = bootstrap.getOrElseSupply(Guardian.Builder.class, Guardian::builder);
    settings.applyTo(builder);

    // The selection is fixed when the client opens, so it must have the keys of later imports.
    preview.locations().stream()
        .filter(location -> location.hasPrefix(GuardianConfigData.PREFIX))
        .map(location -> keyOf(location.getNonPrefixedValue(GuardianConfigData.PREFIX)))
        .filter(key -> !key.contains("${") && !settings.hasPrefixOf(key))
        .forEach(keys::add);
  }

  /** Returns the key of a location. */
  String add(String location) {
    String[] parts = location.split("/", 3);
    if (parts.length == 3 && settings.isEnabled()) {
      String named = parts[0] + "/" + parts[1];
      if (!named.equals(environment) && (environment != null || lifecycle != null)) {
        throw new IllegalArgumentException(
            "guardian:" + location + " must name the same environment as the first import");
      }
      settings.requireAgreement("guardian.project", parts[0]);
      settings.requireAgreement("guardian.environment", parts[1]);
      environment = named;
      builder.project(parts[0]).environment(parts[1]);
    }
    String key = keyOf(location);
    if (key.isEmpty()) {
      throw new IllegalArgumentException("write guardian:KEY or guardian:PROJECT/ENVIRONMENT/KEY");
    }
    keys.add(key);
    return key;
  }

  /**
   * Tries to connect only once, so that several optional imports do not each wait for the timeout.
   */
  PropertySource<?> load(String key, boolean isOptional) {
    if (!settings.isEnabled()) {
      // It keeps the place of the import for a fake.
      return new MapPropertySource(GuardianConfigData.PREFIX + key, Map.of());
    }
    if (lifecycle == null && failure == null) {
      try {
        lifecycle = new ApplicationLifecycle(health -> open(health, isOptional));
        context
            .getBootstrapContext()
            .addCloseListener(event -> lifecycle.handOver(event.getApplicationContext()));
        lifecycle.configs.integration.startWarning().ifPresent(this::warn);
      } catch (GuardianException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }

    GuardianPropertySource source = lifecycle.configs.load(key, isOptional);
    if (isOptional && source.getPropertyNames().length == 0) {
      warn(source.getName() + " has no properties yet");
    }
    return source;
  }

  void beforeLogging(ConfigurableEnvironment properties) {
    if (lifecycle != null) {
      settings.requireUnchanged(Binder.get(properties));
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
    context
        .getBootstrapContext()
        .addCloseListener(event -> System.getLogger("guardian.config").log(Level.WARNING, message));
  }

  private Guardian open(Guardian.HealthCheck health, boolean isOptional) {
    builder.keys(keys.toArray(String[]::new));
    Guardian registered = context.getBootstrapContext().getOrElse(Guardian.class, null);
    if (registered != null) {
      return registered;
    }
    return isOptional
        ? Integration.openOptional(builder, health)
        : Integration.open(builder, health);
  }

  private static String keyOf(String location) {
    String[] parts = location.split("/", 3);
    return parts.length == 3 ? parts[2] : location;
  }
}
