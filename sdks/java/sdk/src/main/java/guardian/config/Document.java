package guardian.config;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;

/**
 * The content of a config, as compact and valid JSON. A tree takes over ten times the memory, so it
 * is built only for a document that is used.
 */
final class Document extends JsonSerializable.Base {
  private final byte[] json;

  /** It does not depend on the order of the bytes, and so not on that of an object's members. */
  private final int hash;

  private volatile JsonNode tree;

  private Document(byte[] json) {
    this.json = json;
    int sum = json.length;
    for (byte each : json) {
      sum += each * each * each;
    }
    hash = sum;
  }

  static Document of(JsonNode content) throws IOException {
    return new Document(Json.MAPPER.writeValueAsBytes(content));
  }

  /** Copies the value that begins at the parser's current token. */
  static Document read(JsonParser parser) throws IOException {
    var json = new ByteArrayOutputStream();
    try (JsonGenerator copy = Json.MAPPER.createGenerator(json)) {
      do {
        if (parser.currentToken() == JsonToken.VALUE_NUMBER_FLOAT) {
          parser.getDecimalValue(); // An impossible exponent must fail now, and not at the use.
          copy.writeNumber(parser.getText());
        } else {
          copy.copyCurrentEvent(parser);
        }
      } while (!copy.getOutputContext().inRoot() && parser.nextToken() != null);
    }
    return new Document(json.toByteArray());
  }

  /** Returns a new tree, which the caller may modify. */
  JsonNode parse() {
    try {
      return Json.MAPPER.readTree(json);
    } catch (IOException e) {
      throw new UncheckedIOException(new IOException("a document is not valid JSON"));
    }
  }

  /** Returns a tree that all callers share, and that lives as long as the document. */
  JsonNode tree() {
    if (tree == null) {
      tree = parse();
    }
    return tree;
  }

  /** Copies the bytes as they are. The generator must write to a stream. */
  @Override
  public void serialize(JsonGenerator generator, SerializerProvider provider) throws IOException {
    generator.writeRawValue("");
    generator.flush();
    ((OutputStream) generator.getOutputTarget()).write(json);
  }

  @Override
  public void serializeWithType(
      JsonGenerator generator, SerializerProvider provider, TypeSerializer types)
      throws IOException {
    serialize(generator, provider);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Document that
        && hash == that.hash
        && (Arrays.equals(json, that.json) || parse().equals(that.parse()));
  }

  @Override
  public int hashCode() {
    return hash;
  }
}
