package guardian.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TypesTest {
  record Limits(
      @JsonProperty("max_items") @Min(1) int maxItems,
      boolean on,
      @NotNull String name,
      Byte small,
      List<Long> ids) {}

  record Nested(Map<String, List<Limits>> limits) {}

  record Plain(String name) {}

  @Test
  void theContractSaysWhatTheParserAccepts() throws IOException {
    for (String field :
        List.of(
            "'max_items': 2.0",
            "'new': 1",
            "'small': null",
            "'ids': [9007199254740993]",
            "'ids': [null]")) {
      check(true, with(field));
    }
    for (String max : List.of("0", "1.5", "null", "'1'", "true", "2147483648")) {
      check(false, with("'max_items': " + max));
    }
    for (String field :
        List.of(
            "'on': 1",
            "'on': 'true'",
            "'on': null",
            "'name': 1",
            "'name': null",
            "'small': 200",
            "'ids': [0.5]")) {
      check(false, with(field));
    }
    for (String required : List.of("max_items", "on", "name")) {
      check(false, with("").without(required));
    }
    check(false, Json.parse("null"));
  }

  @Test
  void aDoubleRoundsNoInteger() {
    var fake = FakeGuardian.of(Map.of("a", "0.1"));
    assertEquals(0.1, fake.bind("a", Double.class).get());
    assertThrows(GuardianException.class, () -> fake.set("a", "9007199254740993"));
  }

  @Test
  void constraintsWithoutAValidatorAreAnError() throws Exception {
    URL[] onlyJackson =
        Stream.of(Guardian.class, getClass(), JsonNode.class, JsonParser.class, JsonProperty.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (var loader = new URLClassLoader(onlyJackson, ClassLoader.getPlatformClassLoader())) {
      Class<?> client = loader.loadClass(FakeGuardian.class.getName());
      Object fake = client.getMethod("of", Map.class).invoke(null, Map.of("a", "{}"));
      var bind = client.getMethod("bind", String.class, Class.class);
      bind.invoke(fake, "a", loader.loadClass(Plain.class.getName()));
      var failure =
          assertThrows(
              Exception.class,
              () -> bind.invoke(fake, "a", loader.loadClass(Nested.class.getName())));
      assertTrue(failure.getCause().getMessage().contains("no validator"));
    }
  }

  private static ObjectNode with(String field) throws IOException {
    var changed = (ObjectNode) Json.parse("{" + field.replace('\'', '"') + "}");
    return Json.object().put("max_items", 1).put("on", true).put("name", "a").setAll(changed);
  }

  private static void check(boolean isValid, JsonNode document) {
    var schema =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(Contracts.of(Limits.class));
    assertEquals(isValid, schema.validate(document).isEmpty(), document + " in " + schema);
    var fake = FakeGuardian.of(Map.of("a", document.toString()));
    if (isValid) {
      fake.bind("a", Limits.class);
    } else {
      assertThrows(GuardianException.class, () -> fake.bind("a", Limits.class), document::toString);
    }
  }
}
