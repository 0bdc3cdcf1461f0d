package guardian.config.spring;

/** Repeats a step of the start with other properties, and discards its result. */
@FunctionalInterface
interface Trial {
  Trial LOGGING_LEVELS = LoggingLevels::read;

  /** Throws if the step would fail. */
  void run(TrialEnvironment environment);
}
