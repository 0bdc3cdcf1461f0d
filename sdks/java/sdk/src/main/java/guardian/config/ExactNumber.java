package guardian.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.Function;

/** Reads a number without rounding an integer. As in JSON Schema, 1.0 is an integer. */
final class ExactNumber<T> extends JsonDeserializer<T> {
  private final Class<T> type;
  private final Function<BigDecimal, T> convert;

  private ExactNumber(Class<T> type, Function<BigDecimal, T> convert) {
    this.type = type;
    this.convert = convert;
  }

  static SimpleModule module() {
    var module = new SimpleModule("guardian-exact-numbers");
    add(module, List.of(byte.class, Byte.class), BigDecimal::byteValueExact);
    add(module, List.of(short.class, Short.class), BigDecimal::shortValueExact);
    add(module, List.of(int.class, Integer.class), BigDecimal::intValueExact);
    add(module, List.of(long.class, Long.class), BigDecimal::longValueExact);
    add(module, List.of(float.class, Float.class), n -> checked(n, n.floatValue()));
    add(module, List.of(double.class, Double.class), n -> checked(n, n.doubleValue()));
    return module;
  }

  @Override
  public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
    if (!parser.currentToken().isNumeric()) {
      return context.reportInputMismatch(type, "must be a number");
    }
    try {
      return convert.apply(parser.getDecimalValue());
    } catch (ArithmeticException e) {
      return context.reportInputMismatch(
          type, "%s does not fit the type %s", parser.getText(), type.getSimpleName());
    }
  }

  @Override
  public T getNullValue(DeserializationContext context) throws JsonMappingException {
    return type.isPrimitive() ? context.reportInputMismatch(type, "is missing or null") : null;
  }

  private static <T> void add(
      SimpleModule module, List<Class<T>> types, Function<BigDecimal, T> convert) {
    types.forEach(type -> module.addDeserializer(type, new ExactNumber<>(type, convert)));
  }

  private static <T extends Number> T checked(BigDecimal number, T nearest) {
    double value = nearest.doubleValue();
    if (Double.isInfinite(value)
        || number.scale() == 0 && new BigDecimal(value).compareTo(number) != 0) {
      throw new ArithmeticException();
    }
    return nearest;
  }
}
