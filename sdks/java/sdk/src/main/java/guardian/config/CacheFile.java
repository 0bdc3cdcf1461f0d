package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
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
  private record Content(State state, Set<String> unbound) {}

  private static final String WITHHELD =
      "it has secret values, which the cache keeps only with the option cacheSecrets";

  private final ObjectNode owner = Json.object();
  private final Path file;
  private final boolean keepsSecrets;
  private final Map<String, State.Config> fallbacks = new ConcurrentHashMap<>();

  /** The keys whose version in the last state is saved as bound. */
  private final Set<String> savedAsBound = new HashSet<>();

  private State last = State.EMPTY;
  private boolean hasWarned;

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

  State read() throws IOException {
    return load().state();
  }

  @Override
  public Optional<State.Config> fallback(String key) {
    return Optional.ofNullable(fallbacks.get(key)).filter(State.Config::allowsFallback);
  }

  @Override
  public void write(State state, Set<String> bound) {
    boolean isFirst = last == State.EMPTY;
    Set<String> changed = state.keysChangedSince(last);
    last = state;
    if (!isFirst && changed.isEmpty() && savedAsBound.containsAll(bound)) {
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
    return new Content(state.with(kept), unbound);
  }

  private Content loadOrEmpty() {
    try {
      return load();
    } catch (IOException e) {
      return new Content(State.EMPTY, Set.of());
    }
  }

  private Content load() throws IOException {
    if (!Files.isReadable(file)) {
      throw new IOException("there is no cache at " + file);
    }
    var state = new StateAssembler(State.EMPTY);
    JsonNode content;
    try {
      content = Json.parse(Files.readString(file));
      state.add(content);
    } catch (IOException e) {
      throw new IOException("the cache " + file + " is damaged", e);
    }
    if (!owner.equals(content.get("owner"))) {
      throw new IOException("the cache " + file + " belongs to another environment");
    }
    var unbound = new HashSet<String>();
    content.path("unbound").forEach(key -> unbound.add(key.asText()));
    return new Content(state.finish(true), unbound);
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
