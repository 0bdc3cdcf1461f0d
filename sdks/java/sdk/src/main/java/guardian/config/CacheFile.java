package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The stable configs that were accepted last, in the form of a state of the stream. A version that
 * was bound stays until a newer one is bound, because the newer one may be invalid.
 */
final class CacheFile implements Cache {
  /** The file marks the keys that were not bound, so all keys of an older file count as bound. */
  private record Content(JsonNode owner, State state, Set<String> unbound) {}

  /** Shows whether another process has replaced the file. */
  private record Stamp(Object inode, FileTime written, long size) {
    static Stamp of(Path file) throws IOException {
      var attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return new Stamp(attributes.fileKey(), attributes.lastModifiedTime(), attributes.size());
    }
  }

  private static final ObjectWriter WRITER =
      Json.MAPPER.writer().without(JsonGenerator.Feature.AUTO_CLOSE_TARGET);

  private static final String WITHHELD =
      "it has secret values, which the cache keeps only with the option cacheSecrets"
          + " (in Spring Boot, guardian.cache-secrets)";

  private final ObjectNode owner = Json.object();
  private final Path file;
  private final boolean keepsSecrets;
  private final Map<String, State.Config> fallbacks = new ConcurrentHashMap<>();

  /** The keys whose version in the last state is saved as bound. */
  private final Set<String> savedAsBound = new HashSet<>();

  private final Set<String> warnedOfSecrets = new HashSet<>();
  private State last = State.EMPTY;
  private Set<String> lastBound = Set.of();
  private volatile String failure;
  private boolean hasSearched;

  /** What the file had when it was last read or written, or null. */
  private Content known;

  private Stamp knownStamp;

  /** What a client with another list of servers has left, or null. */
  private Content inherited;

  CacheFile(Settings settings) {
    owner.put("language", "java").put("service", settings.service);
    owner.put("project", settings.project).put("environment", settings.environment);
    settings.servers.forEach(owner.putArray("servers")::add);
    settings.keys.forEach(owner.putArray("keys")::add);
    settings.prefixes.forEach(owner.putArray("prefixes")::add);
    UUID hash = UUID.nameUUIDFromBytes(owner.toString().getBytes(UTF_8));
    file = settings.cacheDir.toAbsolutePath().resolve(hash + ".json");
    keepsSecrets = settings.cacheSecrets;
  }

  /** Returns the saved state, whose versions are also the fallbacks of a stale start. */
  State read() throws IOException {
    State saved = load().state();
    fallbacks.putAll(saved.configs());
    return saved;
  }

  @Override
  public Optional<State.Config> fallback(String key) {
    return Optional.ofNullable(fallbacks.get(key)).filter(State.Config::allowsFallback);
  }

  @Override
  public String failure() {
    return failure;
  }

  @Override
  public synchronized void write(State state, Set<String> bound) {
    try {
      warnOfSecrets(state, bound);
      update(state, bound);
    } catch (IOException | RuntimeException | Error e) {
      boolean isNew = failure == null;
      failure = "cannot write the cache " + file + ": " + e;
      if (isNew) {
        Log.warn(failure);
      }
    }
  }

  /** Gives a failed write its last attempt. A disk that hangs must not hold up the caller. */
  void close(Deadline end) throws InterruptedException {
    if (failure != null) {
      Thread writing = Daemons.create("cache", this::repeatWrite);
      writing.start();
      TimeUnit.NANOSECONDS.timedJoin(writing, end.nanosLeft());
    }
  }

  private synchronized void repeatWrite() {
    write(last, lastBound);
  }

  private void warnOfSecrets(State state, Set<String> bound) {
    for (String key : bound) {
      State.Config config = state.configs().get(key);
      boolean isWithheld = !keepsSecrets && config != null && !config.secrets().isEmpty();
      if (isWithheld && warnedOfSecrets.add(key)) {
        Log.warn("the application cannot start during an outage without " + key + ": " + WITHHELD);
      }
    }
  }

  private void update(State state, Set<String> bound) throws IOException {
    boolean isFirst = last == State.EMPTY;
    Set<String> changed = state.keysChangedSince(last);
    boolean isSame = changed.isEmpty() && state.errors().equals(last.errors());
    last = state;
    lastBound = bound;
    // After a failure, each heartbeat tries again, because the next change may be far away.
    if (failure == null && !isFirst && isSame && savedAsBound.containsAll(bound)) {
      return;
    }

    // The workers of a service share the file, and another one may have bound more.
    Content saved = loadOrEmpty();
    if (isFirst) {
      fallbacks.putAll(saved.state().configs());
    } else {
      changed.forEach(fallbacks::remove);
    }
    // Equal versions share their memory.
    fallbacks.replaceAll((key, cached) ->
        cached.equals(state.configs().get(key)) ? state.configs().get(key) : cached);
    save(merge(saved, state, bound));
    failure = null;
  }

  private Content merge(Content saved, State state, Set<String> bound) {
    var kept = new HashMap<String, State.Config>();
    var unbound = new HashSet<String>();
    savedAsBound.clear();
    for (String key : state.configs().keySet()) {
      State.Config config = state.configs().get(key);
      State.Config earlier =
          saved.unbound().contains(key) ? null : saved.state().configs().get(key);
      if (bound.contains(key) || config.equals(earlier)) {
        savedAsBound.add(key);
      } else if (earlier != null && earlier.allowsFallback() && config.allowsFallback()) {
        kept.put(key, earlier);
      } else {
        unbound.add(key);
      }
    }
    fallbacks.putAll(kept);
    return new Content(owner, withoutSecrets(state.with(kept)), unbound);
  }

  private Content loadOrEmpty() {
    try {
      return load();
    } catch (IOException e) {
      return new Content(owner, State.EMPTY, Set.of());
    }
  }

  private Content load() throws IOException {
    if (Files.isReadable(file)) {
      Stamp stamp = Stamp.of(file);
      if (!stamp.equals(knownStamp)) {
        known = parse(file);
        knownStamp = stamp;
      }
      if (!owner.equals(known.owner())) {
        throw new IOException("the cache " + file + " belongs to another environment");
      }
      return known;
    }
    if (!hasSearched && !Files.exists(file)) {
      hasSearched = true;
      inherited = search();
    }
    if (inherited == null) {
      throw new IOException("there is no cache at " + file);
    }
    return inherited;
  }

  /** Returns the newest file of the folder that fits, or null. */
  private Content search() {
    File[] others = file.getParent().toFile().listFiles((folder, name) -> name.endsWith(".json"));
    Content newest = null;
    long newestMs = Long.MIN_VALUE;
    for (File other : Objects.requireNonNullElse(others, new File[0])) {
      long writtenMs = other.lastModified();
      if (!other.isFile() || writtenMs <= newestMs) {
        continue;
      }
      try {
        Content content = parse(other.toPath());
        if (fits(content.owner())) {
          newest = content;
          newestMs = writtenMs;
        }
      } catch (IOException ignored) {
        // It is damaged, or from the SDK of another language.
      }
    }
    return newest;
  }

  /** Returns whether an owner differs only in its servers, of which it shares at least one. */
  private boolean fits(JsonNode other) {
    var shared = texts(other.path("servers"));
    shared.retainAll(texts(owner.path("servers")));
    return !shared.isEmpty() && other.equals(owner.deepCopy().set("servers", other.get("servers")));
  }

  private static Set<String> texts(JsonNode list) {
    var texts = new HashSet<String>();
    list.forEach(item -> texts.add(item.asText()));
    return texts;
  }

  private static Content parse(Path file) throws IOException {
    var state = new StateAssembler(State.EMPTY);
    JsonNode content;
    try (var in = new FileInputStream(file.toFile())) {
      content = Json.parseEnvelope(in.readAllBytes());
      state.add(content);
    } catch (IOException e) {
      throw new IOException("the cache " + file + " is damaged", e);
    }
    Set<String> unbound = texts(content.path("unbound"));
    long flagsRevision = content.path("flags_revision").asLong();
    State saved = state.finish(Status.Source.CACHE).withFlagsRevision(flagsRevision);
    return new Content(content.path("owner"), saved, unbound);
  }

  /** Returns the state that the file may have. */
  private State withoutSecrets(State state) {
    var configs = new HashMap<>(state.configs());
    // An unreadable config must not look deleted, or a default would hide it.
    var errors = new HashMap<>(state.errors());
    errors.keySet().removeAll(configs.keySet());
    for (String key : state.configs().keySet()) {
      if (!keepsSecrets && !configs.get(key).secrets().isEmpty()) {
        configs.remove(key);
        errors.put(key, WITHHELD);
      }
    }
    return new State(
        state.revision(), state.flagsRevision(), configs, errors, Map.of(), Status.Source.CACHE);
  }

  private static ObjectNode describe(Content next) {
    State state = next.state();
    ObjectNode content = Json.object().put("revision", state.revision()).set("owner", next.owner());
    content.put("flags_revision", state.flagsRevision());
    next.unbound().forEach(content.putArray("unbound")::add);
    ArrayNode put = content.putArray("put");
    for (String key : state.configs().keySet()) {
      State.Config config = state.configs().get(key);
      ObjectNode item = put.addObject().put("key", key).putPOJO("content", config.document());
      config.secrets().forEach(item.putArray("secrets")::add);
      if (config.isFlag()) {
        item.putObject("schema").put("name", StateAssembler.FLAG_SCHEMA);
      }
    }
    ArrayNode errors = content.putArray("errors");
    state.errors().forEach((key, cause) -> errors.addObject().put("key", key).put("detail", cause));
    return content;
  }

  private void save(Content next) throws IOException {
    if (!Files.isDirectory(file.getParent())) {
      Files.createDirectories(file.getParent());
    }
    Path draft = Files.createTempFile(file.getParent(), ".", ".tmp"); // It has the mode 0600.
    try {
      // A channel would fail on an application's thread that is interrupted.
      try (var out = new FileOutputStream(draft.toFile())) {
        WRITER.writeValue(out, describe(next));
        out.getFD().sync();
      }
      Stamp stamp = Stamp.of(draft);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
      known = next;
      knownStamp = stamp;
      inherited = null;
    } finally {
      Files.deleteIfExists(draft);
    }
  }
}
