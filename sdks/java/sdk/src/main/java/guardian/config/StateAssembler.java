package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Joins the parts of one state, on a copy of the previous one. */
final class StateAssembler {
  /** It is built in. A project's own schema of this name has a version. */
  static final String FLAG_SCHEMA = "guardian.flag";

  private final State previous;
  private final Map<String, State.Config> configs;
  private final Map<String, String> errors;
  private final Map<Long, State.Candidate> candidates = new TreeMap<>();
  private long revision;
  private boolean needsOtherNode;

  StateAssembler(State previous) {
    this.previous = previous;
    configs = new HashMap<>(previous.configs());
    errors = new HashMap<>(previous.errors());
  }

  /** Takes a result of {@link Json#parseEnvelope}. */
  void add(JsonNode part) throws IOException {
    revision = number(part, "revision");
    if (part.path("full").asBoolean()) {
      configs.clear();
      errors.clear();
      candidates.clear();
      needsOtherNode = false;
    }
    var stable = new State.Candidate();
    collect(part, stable);
    configs.putAll(stable.put());
    stable.delete().forEach(configs::remove);
    stable.keys().forEach(errors::remove);
    errors.putAll(stable.errors());
    for (JsonNode item : field(part, "candidates", StateAssembler::isList)) {
      collect(item, candidates.computeIfAbsent(number(item, "id"), id -> new State.Candidate()));
    }
  }

  /** Returns whether another node may have a document that this one cannot send. */
  boolean needsOtherNode() {
    return needsOtherNode;
  }

  State finish(Status.Source source) {
    errors.keySet().forEach(key -> configs.computeIfAbsent(key, previous.configs()::get));
    return new State(revision, configs, errors, candidates, source);
  }

  static long number(JsonNode object, String name) throws IOException {
    return field(object, name, JsonNode::isIntegralNumber).asLong();
  }

  private void collect(JsonNode part, State.Candidate into) throws IOException {
    for (JsonNode item : field(part, "put", StateAssembler::isList)) {
      // A full state repeats what is known, which then needs neither memory nor another parse.
      State.Config config = config(item);
      State.Config known = previous.configs().get(key(item));
      into.put().put(key(item), config.equals(known) ? known : config);
    }
    for (JsonNode item : field(part, "delete", StateAssembler::isList)) {
      into.delete().add(key(item));
    }
    for (JsonNode item : field(part, "errors", StateAssembler::isList)) {
      into.errors().put(key(item), item.path("detail").asText());
      needsOtherNode |= item.path("retry").asText().equals("next-node");
    }
  }

  static State.Config config(JsonNode item) throws IOException {
    var secrets = new ArrayList<String>();
    for (JsonNode pointer : item.path("secrets")) {
      if (!pointer.asText().isEmpty() && !pointer.asText().startsWith("/")) {
        throw new IOException("a state has an invalid member secrets");
      }
      secrets.add(pointer.asText());
    }
    var content = (POJONode) field(item, "content", JsonNode::isPojo);
    JsonNode schema = item.path("schema");
    boolean isFlag =
        schema.path("name").asText().equals(FLAG_SCHEMA) && schema.path("version").asLong() == 0;
    return new State.Config((Document) content.getPojo(), secrets, isFlag);
  }

  static String key(JsonNode item) throws IOException {
    return field(item, "key", JsonNode::isTextual).asText();
  }

  private static boolean isList(JsonNode node) {
    return node.isArray() || node.isMissingNode();
  }

  private static JsonNode field(JsonNode object, String name, Predicate<JsonNode> isValid)
      throws IOException {
    if (!isValid.test(object.path(name))) {
      throw new IOException("a state has an invalid member " + name);
    }
    return object.path(name);
  }
}
