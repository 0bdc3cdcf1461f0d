package guardian.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.io.IOException;

/** Jackson, set up to ignore unknown fields and to lose nothing in a conversion. */
final class Json {
  static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .findAndAddModules()
          .addModule(ExactNumber.module())
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  static {
    MAPPER
        .coercionConfigFor(LogicalType.Textual)
        .setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
        .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
        .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail);
  }

  private static final ObjectReader SCALARS =
      MAPPER.reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  private static final String INVALID = "the response is not valid JSON";

  private Json() {}

  static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  static String quote(String text) {
    return MAPPER.getNodeFactory().textNode(text).toString();
  }

  /** The error does not quote the text, whose secret values the mask does not know yet. */
  static JsonNode parse(String text) throws IOException {
    try {
      return MAPPER.readTree(text);
    } catch (JsonProcessingException | NumberFormatException e) {
      throw new IOException(INVALID);
    }
  }

  /** Parses a state or a line of an export. Each member {@code content} stays a document. */
  static JsonNode parseEnvelope(byte[] json) throws IOException {
    try (JsonParser parser = MAPPER.createParser(json)) {
      JsonNode envelope = parser.nextToken() == null ? MAPPER.missingNode() : envelope(parser);
      if (parser.nextToken() != null) {
        throw new IOException(INVALID);
      }
      return envelope;
    } catch (IOException | NumberFormatException e) {
      throw new IOException(INVALID);
    }
  }

  private static JsonNode envelope(JsonParser parser) throws IOException {
    if (parser.isExpectedStartArrayToken()) {
      ArrayNode items = MAPPER.createArrayNode();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        items.add(envelope(parser));
      }
      return items;
    }
    if (!parser.isExpectedStartObjectToken()) {
      return SCALARS.readTree(parser);
    }

    ObjectNode members = object();
    for (String name; (name = parser.nextFieldName()) != null; ) {
      parser.nextToken();
      if (name.equals("content")) {
        members.putPOJO(name, Document.read(parser));
      } else {
        members.set(name, envelope(parser));
      }
    }
    return members;
  }

  static <T> T convert(JsonNode document, Class<T> type) throws IOException {
    return MAPPER.treeToValue(document, type);
  }
}
