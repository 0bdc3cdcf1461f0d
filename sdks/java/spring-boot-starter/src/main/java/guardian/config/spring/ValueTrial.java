package guardian.config.spring;

import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.util.ReflectionUtils;

/** Resolves and converts a {@link Value}. It evaluates no expressions, which could call beans. */
record ValueTrial(ConfigurableBeanFactory beans, String text, TypeDescriptor type)
    implements Trial {
  /** Returns the trials of a bean, whose factory method may be null. */
  static List<ValueTrial> find(ConfigurableBeanFactory beans, Class<?> type, Method factory) {
    var trials = new ArrayList<ValueTrial>();
    ReflectionUtils.doWithFields(
        type,
        field ->
            trials.add(
                new ValueTrial(
                    beans, field.getAnnotation(Value.class).value(), new TypeDescriptor(field))),
        field -> field.isAnnotationPresent(Value.class));

    var injected = new ArrayList<Executable>();
    injected.addAll(factory != null ? List.of(factory) : List.of(type.getDeclaredConstructors()));
    ReflectionUtils.doWithMethods(
        type,
        injected::add,
        method ->
            method.isAnnotationPresent(Value.class) || method.isAnnotationPresent(Autowired.class));
    for (Executable executable : injected) {
      for (int index = 0; index < executable.getParameterCount(); index++) {
        var parameter = MethodParameter.forExecutable(executable, index);
        Value own = parameter.getParameterAnnotation(Value.class);
        Value value = own != null ? own : executable.getAnnotation(Value.class);
        if (value != null) {
          trials.add(new ValueTrial(beans, value.value(), new TypeDescriptor(parameter)));
        }
      }
    }

    trials.removeIf(trial -> isExpression(trial.text.replace(":#{null}", "")));
    return trials;
  }

  @Override
  public void run(TrialEnvironment environment) {
    String value = environment.resolveRequiredPlaceholders(text);
    try {
      if (!isExpression(value)) {
        beans.getTypeConverter().convertIfNecessary(value, type.getType(), type);
      }
    } catch (TypeMismatchException e) {
      throw new IllegalArgumentException(text + ": " + e.getMessage(), e);
    }
  }

  private static boolean isExpression(String text) {
    return text.contains("#{");
  }
}
