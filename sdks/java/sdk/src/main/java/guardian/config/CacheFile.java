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
import java.util.UUID;

/** The stable configs that were accepted last, in the form of a state of the stream. */
final class CacheFile {
  private static final String WITHHELD =
      "it has secret values, which the cache keeps only with the option cacheSecrets";

  private final ObjectNode owner = Json.object();
  private final Path file;
  private final boolean keepsSecrets;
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
    return state.finish(true);
  }

  void write(State state) {
    ObjectNode content = Json.object().put("revision", state.revision()).set("owner", owner);
    ArrayNode put = content.putArray("put");
    ArrayNode errors = content.putArray("errors");
    for (String key : state.configs().keySet()) {
      State.Config config = state.configs().get(key);
      if (keepsSecrets || config.secrets().isEmpty()) {
        ObjectNode item = put.addObject().put("key", key).set("content", config.content());
        config.secrets().forEach(item.putArray("secrets")::add);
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
