package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Connects a client to a framework that reads configs before it knows their types, as Spring Boot
 * does. Applications do not need it. The documents that it hands out must not be modified.
 */
public final class Integration {
  private final Guardian guardian;
  private final Changes changes;

  /** Begins a start. Until {@link #finishStart}, the cache keeps the versions of the last one. */
  public Integration(Guardian guardian) {
    this.guardian = guardian;
    changes = guardian.changes;
    changes.beginStart();
  }

  /**
   * Opens a client with a health check, unless the builder has its own. This check may be
   * expensive: it runs every 10 seconds, after each change, and before a routine report.
   */
  public static Guardian open(Guardian.Builder builder, Guardian.HealthCheck health) {
    builder.defaultHealth = health;
    try {
      return builder.open();
    } finally {
      builder.defaultHealth = null;
    }
  }

  /**
   * Follows the stable document that was accepted last. Its deletion is rejected from now on.
   *
   * @throws GuardianException if the config is missing
   */
  public Supplier<JsonNode> stable(String key) {
    validate(List.of(key), documents -> true);
    return () -> {
      guardian.link.refresh();
      return changes.stable(key);
    };
  }

  /** Returns the cached document that would replace the stable one if that were refused. */
  public Optional<JsonNode> fallback(String key) {
    return changes.fallback(key).map(State.Config::content);
  }

  /**
   * Tries the stable documents and all later changes with a parser, which gets them by key.
   *
   * @throws GuardianException if it refuses both the stable and the cached documents
   */
  public void validate(Collection<String> keys, Guardian.Parser<?> parser) {
    keys.forEach(guardian.link::requireSelected);
    changes.validate(new Binding(List.copyOf(keys), parser));
  }

  /** Records that the application runs, and how it uses these keys. */
  public void finishStart(Map<String, ? extends Usage> usages) {
    changes.finishStart(usages);
  }

  /** Closes the client, and reports a crash in place of the goodbye. */
  public void crash(String reason) {
    guardian.link.crash(reason);
  }

  /** How an application uses a config that it has read for its start. Methods must not block. */
  public interface Usage {
    /** Returns whether only a restart applies this stable document. */
    boolean needsRestart(JsonNode stable);

    /** Returns whether all that an accepted candidate changes was validated against a type. */
    default boolean hasTested(JsonNode candidate) {
      return true;
    }
  }
}
