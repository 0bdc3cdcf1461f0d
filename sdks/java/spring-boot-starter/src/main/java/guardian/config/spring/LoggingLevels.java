package guardian.config.spring;

import guardian.config.Live;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.core.env.Environment;

/** Applies changes of {@code logging.level}. It leaves all other loggers as they are. */
final class LoggingLevels {
  private final LoggingSystem system;
  private final LoggerGroups groups;

  /** The levels that loggers had before a change first named them. */
  private final Map<String, LogLevel> original = new HashMap<>();

  private Map<String, LogLevel> applied;

  /** Takes the levels that Spring Boot has applied. */
  LoggingLevels(LoggingSystem system, LoggerGroups groups, Map<String, LogLevel> initial) {
    this.system = system;
    this.groups = groups;
    applied = byLogger(initial);
  }

  static Map<String, LogLevel> read(Environment environment) {
    return Binder.get(environment)
        .bind("logging.level", Bindable.mapOf(String.class, LogLevel.class))
        .orElse(Map.of());
  }

  synchronized void follow(Live<Map<String, LogLevel>> levels) {
    levels.onChange(this::apply);
    apply(levels.get());
  }

  private synchronized void apply(Map<String, LogLevel> levels) {
    Map<String, LogLevel> next = byLogger(levels);
    for (String logger : applied.keySet()) {
      if (!next.containsKey(logger)) {
        LogLevel standard = logger.equals(LoggingSystem.ROOT_LOGGER_NAME) ? LogLevel.INFO : null;
        system.setLogLevel(logger, original.getOrDefault(logger, standard));
      }
    }

    next.forEach((logger, level) -> {
      if (level != applied.get(logger)) {
        rememberOriginal(logger);
        system.setLogLevel(logger, level);
      }
    });
    applied = next;
  }

  private void rememberOriginal(String logger) {
    var configuration = system.getLoggerConfiguration(logger);
    if (configuration != null && !applied.containsKey(logger)) {
      original.put(logger, configuration.getConfiguredLevel());
    }
  }

  private Map<String, LogLevel> byLogger(Map<String, LogLevel> levels) {
    var loggers = new HashMap<String, LogLevel>();
    levels.forEach((name, level) -> loggersOf(name).forEach(logger -> loggers.put(logger, level)));
    return loggers;
  }

  private List<String> loggersOf(String name) {
    LoggerGroup group = groups.get(name);
    if (group != null && group.hasMembers()) {
      return group.getMembers();
    }
    return List.of(name.equalsIgnoreCase("root") ? LoggingSystem.ROOT_LOGGER_NAME : name);
  }
}
