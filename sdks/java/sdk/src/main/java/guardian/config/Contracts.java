package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.victools.jsonschema.generator.CustomDefinition;
import com.github.victools.jsonschema.generator.FieldScope;
import com.github.victools.jsonschema.generator.Option;
import com.github.victools.jsonschema.generator.OptionPreset;
import com.github.victools.jsonschema.generator.SchemaGenerator;
import com.github.victools.jsonschema.generator.SchemaGeneratorConfigBuilder;
import com.github.victools.jsonschema.generator.SchemaVersion;
import com.github.victools.jsonschema.module.jackson.JacksonModule;
import com.github.victools.jsonschema.module.jackson.JacksonOption;
import com.github.victools.jsonschema.module.jakarta.validation.JakartaValidationModule;
import com.github.victools.jsonschema.module.jakarta.validation.JakartaValidationOption;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.NotEmpty;
import jakarta.validation.constraints.NotNull;
import java.lang.invoke.MethodType;
import java.math.BigDecimal;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Derives the JSON Schema of what {@link Guardian#bind(String, Class)} accepts, for {@code guardian
 * contract set}. It has the types and constraints of fields, but not the checks of constructors. It
 * needs the Bean Validation API, and victools' generator with its modules for Jackson and Jakarta
 * Validation.
 */
public final class Contracts {
  private static final Map<Class<?>, Long> MAXIMA =
      Map.of(
          byte.class, (long) Byte.MAX_VALUE,
          short.class, (long) Short.MAX_VALUE,
          int.class, (long) Integer.MAX_VALUE,
          long.class, Long.MAX_VALUE);

  private Contracts() {}

  /** Returns the schema of a type, as JSON text. */
  public static String of(Class<?> type) {
    var config =
        new SchemaGeneratorConfigBuilder(SchemaVersion.DRAFT_2020_12, OptionPreset.PLAIN_JSON);
    config.with(
        Option.NULLABLE_FIELDS_BY_DEFAULT,
        Option.NULLABLE_ARRAY_ITEMS_ALLOWED,
        Option.MAP_VALUES_AS_ADDITIONAL_PROPERTIES);
    config.with(
        new JacksonModule(
            JacksonOption.RESPECT_JSONPROPERTY_REQUIRED,
            JacksonOption.FLATTENED_ENUMS_FROM_JSONPROPERTY,
            JacksonOption.FLATTENED_ENUMS_FROM_JSONVALUE));
    config.with(
        new JakartaValidationModule(
            JakartaValidationOption.NOT_NULLABLE_FIELD_IS_REQUIRED,
            JakartaValidationOption.INCLUDE_PATTERN_EXPRESSIONS));
    config
        .forFields()
        .withNullableCheck(Contracts::isNullable)
        .withRequiredCheck(Contracts::isRequired)
        .withNumberInclusiveMinimumResolver(field -> limit(field, max -> -max - 1))
        .withNumberInclusiveMaximumResolver(field -> limit(field, max -> max));
    // The generator would describe a byte as a string.
    config
        .forTypesInGeneral()
        .withCustomDefinitionProvider((each, context) ->
            unboxed(each.getErasedType()) == byte.class
                ? new CustomDefinition(Json.object().put("type", "integer"), true)
                : null);
    return new SchemaGenerator(config.build()).generateSchema(type).toPrettyString();
  }

  /** Prints the schema of the class that the only argument names. */
  public static void main(String[] arguments) throws ClassNotFoundException {
    if (arguments.length != 1) {
      throw new IllegalArgumentException("usage: guardian.config.Contracts CLASS");
    }
    System.out.writeBytes((of(Class.forName(arguments[0])) + "\n").getBytes(UTF_8));
  }

  private static Class<?> unboxed(Class<?> type) {
    return MethodType.methodType(type).unwrap().returnType();
  }

  /** Returns null to leave the answer to the constraints of the field. */
  private static Boolean isNullable(FieldScope field) {
    if (field.getType().isPrimitive()) {
      return false;
    }
    if (!field.isFakeContainerItemScope()) {
      return null;
    }
    return Stream.of(NotNull.class, NotEmpty.class, NotBlank.class)
        .allMatch(constraint -> field.getContainerItemAnnotation(constraint) == null);
  }

  private static boolean isRequired(FieldScope field) {
    return field.getType().isPrimitive() && field.getDeclaringType().getErasedType().isRecord();
  }

  private static BigDecimal limit(FieldScope field, UnaryOperator<Long> fromMaximum) {
    Long max = MAXIMA.get(unboxed(field.getType().getErasedType()));
    return max == null ? null : BigDecimal.valueOf(fromMaximum.apply(max));
  }
}
