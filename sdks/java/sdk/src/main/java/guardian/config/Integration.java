package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Connects a client to a framework that reads configs before it knows their types, as Spring Boot
 * does. Applications do not need it. The documents that it hands out must not be modified.
 */
public final class Integration {
  private final Guardian guardian;
  private final Changes changes;
  private final Set<String> optionalKeys = ConcurrentHashMap.newKeySet();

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
   * Opens a client as {@link #open} does. With neither a node nor a cache, it starts without
   * configs and goes on connecting.
   */
  public static Guardian openOptional(Guardian.Builder builder, Guardian.HealthCheck health) {
    builder.mayStartEmpty = true;
    try {
      return open(builder, health);
    } finally {
      builder.mayStartEmpty = false;
    }
  }

  /**
   * Makes a client report the errors of a log in the signal {@code logs}. Returns false, and does
   * not use the log, if the client is closed or has one already.
   */
  public static boolean countErrors(Guardian guardian, ErrorLog log) {
    ClosedNotice closed = guardian.changes.closed;
    if (closed.isClosed() || !guardian.signals.attach(log)) {
      return false;
    }
    closed.onClose(log::detach);
    return true;
  }

  /** Returns the warning that the start has logged, for a framework whose logging starts later. */
  public Optional<String> startWarning() {
    return guardian.startWarning;
  }

  /**
   * Follows the stable document that was accepted last. Its deletion is rejected from now on.
   *
   * @throws GuardianException if the config is missing
   */
  public Supplier<JsonNode> stable(String key) {
    if (changes.source() == Status.Source.NONE) {
      throw new GuardianException(
          "cannot start: "
              + key
              + " is required, but the client is "
              + startWarning().orElseThrow());
    }
    optionalKeys.remove(key);
    return follow(key);
  }

  /**
   * Follows a document as {@link #stable} does, but the config may be missing or deleted. It is
   * then an empty object, also for {@link #validate} and {@link #bindAll}.
   */
  public Supplier<JsonNode> optional(String key) {
    optionalKeys.add(key);
    return follow(key);
  }

  /**
   * Binds as {@link Guardian#bindAll} does, but allows {@link #optional} configs to be missing.
   * Bean Validation is left to the parser, and callbacks do not run for a value that equals the
   * last one.
   */
  public <T> Live<T> bindAll(Collection<String> keys, Guardian.Parser<T> parser) {
    return guardian.live(binding(keys, parser));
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
    changes.validate(binding(keys, parser));
  }

  /**
   * Records how the application uses a key while it still starts, so that the reports of a start
   * that hangs or fails say with which documents it began.
   */
  public void noteUsage(String key, Usage usage) {
    changes.noteUsage(key, usage);
  }

  /** Records that the application runs, and how it uses these keys. */
  public void finishStart(Map<String, ? extends Usage> usages) {
    changes.finishStart(usages);
  }

  /** Closes the client, and reports a crash in place of the shutdown. */
  public void crash(String reason) {
    guardian.link.crash(reason);
  }

  private Supplier<JsonNode> follow(String key) {
    validate(List.of(key), documents -> true);
    JsonNode empty = Json.object();
    return () -> {
      guardian.link.refresh();
      JsonNode document = changes.stable(key);
      return document.isMissingNode() ? empty : document;
    };
  }

  private Binding binding(Collection<String> keys, Guardian.Parser<?> parser) {
    List<String> bound = List.copyOf(keys);
    return new Binding(
        bound,
        Set.copyOf(optionalKeys),
        true,
        documents -> {
          ObjectNode all = Json.object();
          bound.forEach(
              key -> all.set(key, documents.has(key) ? documents.get(key) : Json.object()));
          return parser.parse(all);
        });
  }

  /** The application's logging library. Methods must not block. */
  public interface ErrorLog {
    /**
     * Returns the number of errors so far, without those of the logger {@code guardian.config}. It
     * is called for each report, also after {@link #detach}.
     */
    long count();

    /** Stops counting, because the client closes. */
    void detach();
  }

  /** How an application uses a config that it has read for its start. Methods must not block. */
  public interface Usage {
    /** Returns whether only a restart applies this stable document. */
    boolean needsRestart(JsonNode stable);

    /** Returns whether all that an accepted candidate changes was validated against a type. */
    default boolean hasTested(JsonNode candidate) {
      return true;
    }

    /**
     * Returns whether only a start can test the running candidate, or any change if there is none.
     */
    default boolean isOnlyForStart(JsonNode stable, Optional<JsonNode> candidate) {
      return false;
    }
  }
}
