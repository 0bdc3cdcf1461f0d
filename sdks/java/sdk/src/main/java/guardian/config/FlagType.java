package guardian.config;

import java.util.List;
import java.util.Map;

/** The type in which a caller asks for a flag. No number is ever rounded to an integer. */
enum FlagType {
  BOOLEAN,
  STRING,
  INT,
  LONG,
  DOUBLE,
  MAP,
  LIST,
  MAP_OR_LIST;

  boolean accepts(Object value) {
    return switch (this) {
      case BOOLEAN -> value instanceof Boolean;
      case STRING -> value instanceof String;
      case INT -> value instanceof Integer;
      case LONG -> value instanceof Integer || value instanceof Long;
      case DOUBLE -> value instanceof Number;
      case MAP -> value instanceof Map;
      case LIST -> value instanceof List;
      case MAP_OR_LIST -> value instanceof Map || value instanceof List;
    };
  }
}
