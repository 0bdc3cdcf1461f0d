package guardian.config.spring;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.LogLevel;

/** Repeats a step of the start with other properties, and discards its result. */
@FunctionalInterface
interface Trial {
  Trial LOGGING_LEVELS =
      environment ->
          Binder.get(environment)
              .bind("logging.level", Bindable.mapOf(String.class, LogLevel.class));

  /** Throws if the step would fail. */
  void run(TrialEnvironment environment);
}
