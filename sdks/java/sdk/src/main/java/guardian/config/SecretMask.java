package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URLEncoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the application's words into reasons without secret values. It only prevents accidents. */
final class SecretMask {
  private static final int VERSIONS_MAX = 16;
  private static final int PART_CHARS = 6;
  private static final int REASON_BYTES_MAX = 500;
  private static final int REASON_START_BYTES = 140;
  private static final String OMISSION = " ... ";

  private final Map<String, Deque<State.Config>> sealed = new HashMap<>();
  private final Map<String, Deque<State.Config>> plain = new HashMap<>();

  /** The application can quote earlier versions only of the keys that it has bound. */
  synchronized void learn(State state, Set<String> bound) {
    plain.keySet().retainAll(sealed.isEmpty() ? Set.of() : bound);
    plain.keySet().retainAll(state.configs().keySet());
    state.configs().forEach(this::remember);
    state.candidates().values().forEach(candidate -> candidate.put().forEach(this::remember));
  }

  synchronized String reason(String text) {
    return oneLine(sealed.isEmpty() ? text : mask(text));
  }

  /** Returns a text in the form that a report allows. A long one loses its middle. */
  static String oneLine(String text) {
    byte[] bytes = text.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ").strip().getBytes(UTF_8);
    if (bytes.length <= REASON_BYTES_MAX) {
      return Settings.first(new String(bytes, UTF_8), "no reason was given");
    }
    int kept = REASON_BYTES_MAX - REASON_START_BYTES - OMISSION.length();
    String start = new String(bytes, 0, REASON_START_BYTES, UTF_8);
    String end = new String(bytes, bytes.length - kept, kept, UTF_8);
    return (start + OMISSION + end).replace("\uFFFD", ""); // The remains of cut characters.
  }

  private void remember(String key, State.Config config) {
    var kind = config.secrets().isEmpty() ? plain : sealed;
    Deque<State.Config> versions = kind.computeIfAbsent(key, absent -> new ArrayDeque<>());
    versions.remove(config);
    versions.addFirst(config);
    if (versions.size() > VERSIONS_MAX) {
      versions.removeLast();
    }
  }

  private String mask(String text) {
    var secrets = new HashSet<String>();
    for (State.Config config : versions(sealed)) {
      JsonNode content = config.document().parse();
      config.secrets().forEach(pointer -> collectValues(content.at(pointer), secrets));
    }
    List<String> forms = secrets.stream().flatMap(SecretMask::encodings).toList();
    Set<String> parts = secretParts(text, forms);

    var hidden = new BitSet();
    for (String form : forms) {
      for (int at = text.indexOf(form); at >= 0; at = text.indexOf(form, at + 1)) {
        hidden.set(at, at + form.length());
      }
    }

    var masked = new StringBuilder();
    for (int at = 0; at < text.length(); at++) {
      if (at + PART_CHARS <= text.length() && parts.contains(part(text, at))) {
        hidden.set(at, at + PART_CHARS);
      }
      if (!hidden.get(at)) {
        masked.append(text.charAt(at));
      } else if (at == 0 || !hidden.get(at - 1)) {
        masked.append("***");
      }
    }
    return masked.toString();
  }

  /** Returns the parts of a text that only secret values have. Most texts need no other parse. */
  private Set<String> secretParts(String text, List<String> forms) {
    var parts = new HashSet<String>();
    forms.forEach(form -> forEachPart(form, parts::add));
    var quoted = new HashSet<String>();
    forEachPart(text, quoted::add);
    parts.retainAll(quoted);

    // A writer could otherwise put guesses into a config, and see which of them are masked.
    Consumer<String> excuse = words -> forEachPart(words, parts::remove);
    for (var kind : List.of(sealed, plain)) {
      kind.keySet().forEach(excuse);
      for (State.Config config : versions(kind)) {
        if (!parts.isEmpty()) {
          visit(config.document().parse(), "", config.secrets(), excuse);
        }
      }
    }
    return parts;
  }

  private static List<State.Config> versions(Map<String, Deque<State.Config>> kind) {
    return kind.values().stream().flatMap(Deque::stream).toList();
  }

  /** Visits the names and values outside the secret pointers. */
  private static void visit(
      JsonNode node, String at, List<String> secrets, Consumer<String> action) {
    if (secrets.contains(at)) {
      return;
    }
    List.of(node.asText(), Json.quote(node.asText())).forEach(action);
    for (int index = 0; node.has(index); index++) {
      visit(node.get(index), at + "/" + index, secrets, action);
    }
    for (var field : node.properties()) {
      action.accept(field.getKey());
      String step = field.getKey().replace("~", "~0").replace("/", "~1");
      visit(field.getValue(), at + "/" + step, secrets, action);
    }
  }

  private static void collectValues(JsonNode node, Set<String> into) {
    if (!node.isNull() && !node.asText().isEmpty()) {
      into.add(node.asText());
    }
    node.forEach(child -> collectValues(child, into));
  }

  private static Stream<String> encodings(String value) {
    String json = Json.quote(value);
    var forms = new ArrayList<>(List.of(value, json.substring(1, json.length() - 1)));
    forms.addAll(List.of(Transport.encode(value), URLEncoder.encode(value, UTF_8)));
    forms.add(
        forms
            .get(1)
            .chars()
            .mapToObj(c -> c < 128 ? Character.toString(c) : "\\u%04x".formatted(c))
            .collect(Collectors.joining()));
    byte[] bytes = value.getBytes(UTF_8);
    // Within a longer text in Base64, the value may begin at any of three offsets.
    for (int offset = 0; offset < (bytes.length < PART_CHARS ? 1 : 3); offset++) {
      byte[] rest = Arrays.copyOfRange(bytes, offset, bytes.length);
      forms.add(Base64.getEncoder().withoutPadding().encodeToString(rest));
      forms.add(Base64.getUrlEncoder().withoutPadding().encodeToString(rest));
    }
    return forms.stream().distinct();
  }

  private static void forEachPart(String text, Consumer<String> action) {
    for (int at = 0; at + PART_CHARS <= text.length(); at++) {
      action.accept(part(text, at));
    }
  }

  private static String part(String text, int at) {
    return text.substring(at, at + PART_CHARS).toLowerCase(Locale.ROOT);
  }
}
