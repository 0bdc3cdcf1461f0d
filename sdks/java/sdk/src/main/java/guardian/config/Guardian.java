package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * A client that keeps configs current and takes part in their rollouts. It is thread-safe. Open one
 * for each application.
 *
 * <pre>{@code
 * Guardian guardian = Guardian.builder().service("checkout").prefixes("checkout.").open();
 * Live<Limits> limits = guardian.bind("checkout.limits", Limits.class);
 * limits.onChange(next -> pool.resize(next.maxItems()));
 * }</pre>
 */
public sealed class Guardian implements AutoCloseable permits FakeGuardian {
  final Changes changes;
  final Signals signals;
  final Link link;
  final FlagEvaluator evaluator;
  private final Flags flags;
  volatile Optional<String> startWarning = Optional.empty();

  Guardian(Changes changes, Signals signals, Link link) {
    this.changes = changes;
    this.signals = signals;
    this.link = link;
    evaluator = new FlagEvaluator(changes, signals, link);
    flags = new Flags(evaluator);
  }

  /** Returns a builder. What it is not given comes from the {@code GUARDIAN_*} variables. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Binds a config to a type, usually a record. From now on, a change is rejected if Jackson, the
   * constructor or a constraint of Bean Validation refuses it. A binding lasts as long as the
   * client. If the stable config is refused, the cached version serves, unless the config is a flag
   * or has secret values.
   *
   * @throws GuardianException if the config is missing or refused, or if the type has constraints
   *     and there is no validator
   * @throws IllegalStateException if it is called from a callback or a parser
   */
  public <T> Live<T> bind(String key, Class<T> type) {
    return bind(key, document -> Json.convert(document, type));
  }

  /** Binds a config with a parser of your own, whose result is validated too. */
  public <T> Live<T> bind(String key, Parser<T> parser) {
    return bindAll(List.of(key), documents -> parser.parse(documents.get(key)));
  }

  /**
   * Binds a config as {@link #bind(String, Class)} does, with a default that serves while the
   * config does not exist, also after its deletion. The default never replaces an invalid or
   * unreadable config.
   *
   * @throws GuardianException if the config or the default is refused
   */
  public <T> Live<T> bindOr(String key, Class<T> type, T defaultValue) {
    return live(Binding.withDefault(key, type, defaultValue));
  }

  /** Binds several configs to one value. The parser gets an object of their documents by key. */
  public <T> Live<T> bindAll(Collection<String> keys, Parser<T> parser) {
    return live(new Binding(List.copyOf(keys), parser));
  }

  /**
   * Reads a value that the application uses only at its start, such as the size of a pool. It comes
   * from the stable config. Changes are validated as for {@link #bind(String, Class)}, and after
   * one the instance reports that it needs a restart. Each call lasts as long as the client.
   *
   * @throws GuardianException if the config is missing, or refused without a usable cached version
   */
  public <T> T atStart(String key, Class<T> type) {
    return startValue(
        new Binding(List.of(key), documents -> Json.convert(documents.get(key), type)));
  }

  /** Reads a value as {@link #atStart} does, with a default as for {@link #bindOr}. */
  public <T> T atStartOr(String key, Class<T> type, T defaultValue) {
    return startValue(Binding.withDefault(key, type, defaultValue));
  }

  /**
   * Returns the flags among the client's keys and prefixes. They take part in rollouts, and stay
   * current while the application refuses another config. Each call returns the same object.
   */
  public Flags flags() {
    changes.flags.beginUse();
    return flags;
  }

  /** Runs a job, and counts it as work and in the signal {@code job}. An exception is a failure. */
  public void job(Runnable job) {
    job("", job);
  }

  /** Runs a job as {@link #job(Runnable)} does, and returns its result. */
  public <T> T job(Callable<T> job) throws Exception {
    return job("", job);
  }

  /**
   * Runs a job as {@link #job(Runnable)} does. Rollouts also judge the jobs of each name alone, so
   * name the kind of work, and never a single order or user.
   */
  public void job(String name, Runnable job) {
    try (var timer = new JobTimer(this, name)) {
      job.run();
      timer.succeed();
    }
  }

  /** Runs a job as {@link #job(String, Runnable)} does, and returns its result. */
  public <T> T job(String name, Callable<T> job) throws Exception {
    try (var timer = new JobTimer(this, name)) {
      T result = job.call();
      timer.succeed();
      return result;
    }
  }

  /** Returns the values of all bindings at one revision. */
  public Snapshot snapshot() {
    link.refresh();
    return changes.bindings.current();
  }

  /**
   * Rejects the newest running candidate, and returns to the stable configs in the background. If
   * no candidate runs, it reports the last stable change as rejected, and keeps its values.
   */
  public void reject(String reason) {
    changes.reject(String.valueOf(reason));
  }

  /**
   * Counts an event by which rollouts are judged, without I/O. There may be 8 signals, with names
   * such as {@code payments.card}. Others are dropped with one warning.
   */
  public void observe(String signal, boolean ok) {
    signals.observe(signal, ok);
  }

  /** Returns the status for a health endpoint, without I/O. */
  public Status status() {
    return new Status(
        changes.bindings.current().revision(),
        changes.source(),
        changes.closed.isClosed() ? ClosedNotice.TEXT : link.failure(),
        changes.cacheFailure(),
        changes.ledger.rejectedKeys(),
        changes.ledger.rejectedCandidates());
  }

  /**
   * Reports the shutdown within 2 seconds. Values stay readable. It may be repeated, and also runs
   * when the JVM shuts down. If an uncaught exception is ending the JVM, it reports a crash
   * instead.
   */
  @Override
  public void close() {
    changes.closed.noteClose();
    link.close();
  }

  <T> Live<T> live(Binding binding) {
    binding.keys().forEach(link::requireSelected);
    link.refresh();
    return new Live<>(changes.bindings, changes.bind(binding), link);
  }

  @SuppressWarnings("unchecked") // Class.cast would refuse the class of a primitive.
  private <T> T startValue(Binding binding) {
    binding.keys().forEach(link::requireSelected);
    link.refresh();
    return (T) changes.atStart(binding);
  }

  /** Turns a document into a value. It must not block. */
  @FunctionalInterface
  public interface Parser<T> {
    /** Returns a value that is not null, or throws to refuse the document. */
    T parse(JsonNode document) throws Exception;
  }

  /** Checks the application every second, and after each change. */
  @FunctionalInterface
  public interface HealthCheck {
    /** Returns within 10 seconds, or throws if the application does not work. */
    void check() throws Exception;
  }

  /** The options of a client. Each wins over its variable, and a repeated call replaces it. */
  public static final class Builder {
    List<String> servers = List.of();
    List<String> keys = List.of();
    List<String> prefixes = List.of();
    List<String> consumers = List.of();
    Map<String, String> labels = Map.of();
    String project;
    String environment;
    String token;
    String service;
    Duration timeout;
    Duration maxAge;
    Path tokenFile;
    Path caFile;
    Path cacheDir;
    boolean mayStartEmpty;
    boolean cacheSecrets;
    HealthCheck health;
    HealthCheck defaultHealth;

    private Builder() {}

    /** Sets the URLs of the nodes. Default: {@code GUARDIAN_SERVER}. */
    public Builder servers(String... servers) {
      this.servers = List.of(servers);
      return this;
    }

    /** Sets the project. Default: {@code GUARDIAN_PROJECT}. */
    public Builder project(String project) {
      this.project = project;
      return this;
    }

    /** Sets the environment. Default: {@code GUARDIAN_ENVIRONMENT}, or {@code default}. */
    public Builder environment(String environment) {
      this.environment = environment;
      return this;
    }

    /** Sets the API key. Default: {@code GUARDIAN_TOKEN}, a token file, or a pod's token. */
    public Builder token(String token) {
      this.token = token;
      return this;
    }

    /** Reads the API key from a file for each connection. Default: {@code GUARDIAN_TOKEN_FILE}. */
    public Builder tokenFile(Path tokenFile) {
      this.tokenFile = tokenFile;
      return this;
    }

    /**
     * Trusts only the certificates of a PEM file. Default: {@code GUARDIAN_CA_FILE}, or the JVM's
     * trust store.
     */
    public Builder caFile(Path caFile) {
      this.caFile = caFile;
      return this;
    }

    /** Names the service, as a label and as a part of the instance's id. */
    public Builder service(String service) {
      this.service = service;
      return this;
    }

    /** Sets the labels by which rollouts select instances. */
    public Builder labels(Map<String, String> labels) {
      this.labels = Map.copyOf(labels);
      return this;
    }

    /** Names the contracts on which the application relies. Default: all of its keys. */
    public Builder consumers(String... consumers) {
      this.consumers = List.of(consumers);
      return this;
    }

    /** Selects configs. Without keys and prefixes, the client reads all that it may. */
    public Builder keys(String... keys) {
      this.keys = List.of(keys);
      return this;
    }

    /** Selects the configs whose keys begin with one of these texts. */
    public Builder prefixes(String... prefixes) {
      this.prefixes = List.of(prefixes);
      return this;
    }

    /** Limits the wait of {@link #open}. Default: {@code GUARDIAN_TIMEOUT}. */
    public Builder timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /** Sets the folder of the cache. Default: {@code GUARDIAN_CACHE_DIR}, or the user's cache. */
    public Builder cacheDir(Path cacheDir) {
      this.cacheDir = cacheDir;
      return this;
    }

    /** Also caches configs with secret values, as plaintext. */
    public Builder cacheSecrets(boolean cacheSecrets) {
      this.cacheSecrets = cacheSecrets;
      return this;
    }

    /** Sets a check whose failure rejects a candidate. It may fail while the application starts. */
    public Builder health(HealthCheck health) {
      this.health = health;
      return this;
    }

    /**
     * For serverless code: a read revalidates values that are older than this. The client then does
     * no background work, and takes no part in rollouts.
     */
    public Builder maxAge(Duration maxAge) {
      this.maxAge = maxAge;
      return this;
    }

    /**
     * Waits for the configs until the timeout, and then takes the stale configs of any node or the
     * cache, whichever is newer. Without a timeout, it waits 5 seconds for a node with a leader,
     * and up to 4 more for a busy node and for stale configs. With {@code GUARDIAN_OFFLINE_FILE},
     * it reads only that file.
     *
     * @throws GuardianException if a setting is invalid, the credential is refused, or there is
     *     neither a server nor a cache
     */
    public Guardian open() {
      String file = Settings.first(System.getenv(OfflineLink.VARIABLE));
      Guardian guardian = file == null ? online() : offline(Path.of(file));
      try {
        guardian.startWarning = guardian.link.start();
        guardian.startWarning.ifPresent(Log::warn);
        return guardian;
      } catch (InterruptedException e) {
        guardian.link.close();
        Thread.currentThread().interrupt();
        throw new GuardianException("the start was interrupted");
      } catch (RuntimeException | Error e) {
        guardian.link.close();
        throw e;
      }
    }

    private Guardian offline(Path file) {
      var changes = new Changes(new Ledger(false), new Cache() {});
      var link = new OfflineLink(file, new Selection(keys, prefixes), changes);
      return new Guardian(changes, new Signals(), link);
    }

    private Guardian online() {
      var settings = new Settings(this, System::getenv);
      var cache = new CacheFile(settings);
      var changes = new Changes(new Ledger(settings.health != null), cache);
      changes.bindings.origin =
          "environment " + settings.environment + " of project " + settings.project;
      var signals = new Signals();
      Link link =
          maxAge == null
              ? new WatchingLink(settings, cache, changes, signals)
              : new PollingLink(settings, cache, changes);
      return new Guardian(changes, signals, link);
    }
  }
}
