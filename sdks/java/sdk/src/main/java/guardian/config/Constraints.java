package guardian.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JavaType;
import jakarta.validation.Validation;
import jakarta.validation.Validator;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Applies Bean Validation. Without a validator, it refuses every type that has constraints. */
final class Constraints {
  private static final Pattern MARK =
      Pattern.compile("Ljakarta/validation/(constraints/|Constraint;)");
  private static final Consumer<Object> CHECK = choose();

  private Constraints() {}

  static void check(Object value) {
    CHECK.accept(value);
  }

  private static Consumer<Object> choose() {
    try {
      return new BeanValidator();
    } catch (RuntimeException | LinkageError absent) {
      return value -> {
        if (isConstrained(Json.MAPPER.constructType(value.getClass()), new HashSet<>())) {
          throw new GuardianException(
              value.getClass().getName()
                  + " has constraints, but there is no validator: add hibernate-validator and an"
                  + " Expression Language ("
                  + absent
                  + ")");
        }
      };
    }
  }

  private static boolean isConstrained(JavaType type, Set<Class<?>> seen) {
    var related = new ArrayList<>(type.getBindings().getTypeParameters());
    Class<?> raw = type.getRawClass();
    if (raw.isArray()) {
      related.add(type.getContentType());
    } else if (raw.getClassLoader() != null && seen.add(raw)) {
      if (mentionsConstraint(raw)) {
        return true;
      }
      related.add(type.getSuperClass());
      related.addAll(type.getInterfaces());
      var annotations = new ArrayList<>(List.of(raw.getAnnotations()));
      for (Field field : raw.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          related.add(Json.MAPPER.constructType(field.getGenericType()));
          annotations.addAll(List.of(field.getAnnotations()));
        }
      }
      annotations.forEach(each -> related.add(Json.MAPPER.constructType(each.annotationType())));
    }
    return related.stream().anyMatch(each -> each != null && isConstrained(each, seen));
  }

  /** Reads the class file, because reflection hides annotations whose classes are missing. */
  private static boolean mentionsConstraint(Class<?> type) {
    String name = "/" + type.getName().replace('.', '/') + ".class";
    try (InputStream file = type.getResourceAsStream(name)) {
      return file != null && MARK.matcher(new String(file.readAllBytes(), ISO_8859_1)).find();
    } catch (IOException e) {
      throw new GuardianException("cannot look for constraints in " + name + ": " + e);
    }
  }

  /** A class of its own, so that the others load without the optional library. */
  private static final class BeanValidator implements Consumer<Object> {
    private final Validator validator = Validation.buildDefaultValidatorFactory().getValidator();

    @Override
    public void accept(Object value) {
      List<String> faults =
          validator.validate(value).stream()
              .map(fault -> fault.getPropertyPath() + " " + fault.getMessage())
              .sorted()
              .toList();
      if (!faults.isEmpty()) {
        throw new GuardianException(String.join("; ", faults));
      }
    }
  }
}
