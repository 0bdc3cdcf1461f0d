package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The stable configs that were accepted last, in the form of a state of the stream. A version that
 * was bound stays until a newer one is bound, because the newer one may be invalid.
 */
final class CacheFile implements Cache {
  /** The file marks the keys that were not bound, so all keys of an older file count as bound. */
  private record Content(JsonNode owner, State state, Set<String> unbound) {}

  private static final String WITHHELD =
      "it has secret values, which the cache keeps only with the option cacheSecrets"
          + " (in Spring Boot, guardian.cache-secrets)";

  private final ObjectNode owner = Json.object();
  private final Path file;
  private final boolean keepsSecrets;
  private final Map<String, State.Config> fallbacks = new ConcurrentHashMap<>();

  /** The keys whose version in the last state is saved as bound. */
  private final Set<String> savedAsBound = new HashSet<>();

  private State last = State.EMPTY;
  private boolean hasWarned;
  private boolean hasSearched;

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
  public void write(State state, Set<String> bound) {
    boolean isFirst = last == State.EMPTY;
    Set<String> changed = state.keysChangedSince(last);
    boolean isSame = changed.isEmpty() && state.errors().equals(last.errors());
    last = state;
    if (!isFirst && isSame && savedAsBound.containsAll(bound)) {
      return;
    }

    // The workers of a service share the file, and another one may have bound more.
    Content saved = loadOrEmpty();
    if (isFirst) {
      fallbacks.putAll(saved.state().configs());
    } else {
      changed.forEach(fallbacks::remove);
    }
    save(merge(saved, state, bound));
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
    return new Content(owner, state.with(kept), unbound);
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
      Content own = parse(file);
      if (!owner.equals(own.owner())) {
        throw new IOException("the cache " + file + " belongs to another environment");
      }
      return own;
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
    try {
      content = Json.parse(Files.readString(file));
      state.add(content);
    } catch (IOException e) {
      throw new IOException("the cache " + file + " is damaged", e);
    }
    Set<String> unbound = texts(content.path("unbound"));
    return new Content(content.path("owner"), state.finish(Status.Source.CACHE), unbound);
  }

  private void save(Content next) {
    State state = next.state();
    ObjectNode content = Json.object().put("revision", state.revision()).set("owner", owner);
    next.unbound().forEach(content.putArray("unbound")::add);
    ArrayNode put = content.putArray("put");
    ArrayNode errors = content.putArray("errors");
    for (String key : state.configs().keySet()) {
      State.Config config = state.configs().get(key);
      if (keepsSecrets || config.secrets().isEmpty()) {
        ObjectNode item = put.addObject().put("key", key).set("content", config.content());
        config.secrets().forEach(item.putArray("secrets")::add);
        if (config.isFlag()) {
          item.putObject("schema").put("name", StateAssembler.FLAG_SCHEMA);
        }
      } else {
        errors.addObject().put("key", key).put("detail", WITHHELD);
      }
    }
    // An unreadable config must not look deleted, or a default would hide it.
    for (String key : state.errors().keySet()) {
      if (!state.configs().containsKey(key)) {
        errors.addObject().put("key", key).put("detail", state.errors().get(key));
      }
    }
    try {
      replace(Json.MAPPER.writeValueAsBytes(content));
    } catch (IOException e) {
      if (!hasWarned) {
        Log.warn("cannot write the cache: " + e);
      }
      hasWarned = true;
    }
  }

  private void replace(byte[] content) throws IOException {
    if (!Files.isDirectory(file.getParent())) {
      Files.createDirectories(file.getParent());
    }
    Path draft = Files.createTempFile(file.getParent(), ".", ".tmp"); // It has the mode 0600.
    try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
      Files.write(draft, content);
      channel.force(false);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
  }
}
