package guardian.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the export of one environment, which a developer may have edited. Errors never quote it.
 */
final class ExportFile {
  private static final String CIPHERTEXT_PREFIX = "guardian:secret:v1:";
  private static final String NEEDS_REVEAL =
      "it has ciphertext: write the file of GUARDIAN_OFFLINE_FILE with guardian export --reveal";

  private final Map<String, State.Config> configs = new HashMap<>();
  private JsonNode header;
  private int lineNumber;
  private boolean hasEnd;

  private ExportFile() {}

  static State read(Path file, Selection selection) throws IOException {
    var export = new ExportFile();
    for (String line : lines(file)) {
      export.add(line);
    }
    return export.finish(selection);
  }

  /** Leaves the bytes as they are, so that invalid UTF-8 is an error of its line. */
  private static List<String> lines(Path file) throws IOException {
    try {
      String byteOrderMark = "^\\xEF\\xBB\\xBF";
      return Files.readString(file, ISO_8859_1).replaceFirst(byteOrderMark, "").lines().toList();
    } catch (NoSuchFileException e) {
      throw new IOException("the file is missing", e);
    } catch (IOException e) {
      throw new IOException("the file is not readable: " + e, e);
    }
  }

  private void add(String text) throws IOException {
    lineNumber++;
    if (text.isBlank()) {
      return;
    }
    JsonNode line = parse(text);
    if (!line.isObject()) {
      throw damaged("it is not a JSON object");
    } else if (header == null) {
      addHeader(line.path("export"));
    } else if (line.has("export")) {
      throw damaged("it is a second header");
    } else if (line.has("config")) {
      addConfig(line.get("config"));
    } else if (line.has("end")) {
      hasEnd = true;
    }
  }

  private JsonNode parse(String text) throws IOException {
    try {
      return Json.parseEnvelope(text.getBytes(ISO_8859_1));
    } catch (IOException e) {
      throw damaged("it is not valid JSON");
    }
  }

  private void addHeader(JsonNode export) throws IOException {
    if (!export.isObject()) {
      throw damaged("the header is missing");
    }
    if (!export.path("format").isInt() || export.get("format").asInt() != 1) {
      throw damaged("the format is unknown");
    }
    if (!export.path("environment").isTextual() || export.path("own").asBoolean()) {
      throw new IOException("it must be the export of one environment, without --all or --own");
    }
    header = export;
  }

  private void addConfig(JsonNode item) throws IOException {
    State.Config earlier;
    try {
      earlier = configs.put(StateAssembler.key(item), StateAssembler.config(item));
    } catch (IOException e) {
      throw damaged("the config has no key, no content, or invalid pointers in secrets");
    }
    if (earlier != null) {
      throw damaged("an earlier line has the same key");
    }
  }

  private State finish(Selection selection) throws IOException {
    if (header == null) {
      throw damaged("the header is missing");
    }
    if (!hasEnd) {
      throw new IOException("the file is incomplete: it has no end line");
    }

    configs.keySet().removeIf(key -> !selection.contains(key));
    var errors = new HashMap<String, String>();
    for (String key : configs.keySet()) {
      if (hasCiphertext(configs.get(key).document().parse())) {
        errors.put(key, NEEDS_REVEAL);
      }
    }
    configs.keySet().removeAll(errors.keySet());
    long revision = header.path("revision").asLong();
    return new State(revision, configs, errors, Map.of(), Status.Source.FILE);
  }

  private static boolean hasCiphertext(JsonNode value) {
    for (JsonNode child : value) {
      if (hasCiphertext(child)) {
        return true;
      }
    }
    return value.isTextual() && value.asText().startsWith(CIPHERTEXT_PREFIX);
  }

  private IOException damaged(String cause) {
    return new IOException("the file is damaged in line " + Math.max(1, lineNumber) + ": " + cause);
  }
}
