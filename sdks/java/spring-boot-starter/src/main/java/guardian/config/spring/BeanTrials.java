package guardian.config.spring;

import guardian.config.Live;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.validation.annotation.Validated;

/**
 * Derives trials from the bean definitions. Properties are bound to new objects, never to beans.
 */
final class BeanTrials {
  private final ConfigurableListableBeanFactory beans;
  private final PropertiesBinder binder;

  BeanTrials(ConfigurableApplicationContext context) {
    beans = context.getBeanFactory();
    binder = new PropertiesBinder(context);
  }

  List<Trial> find() {
    var trials = new ArrayList<>(List.of(Trial.LOGGING_LEVELS));
    for (String name : beans.getBeanDefinitionNames()) {
      try {
        collect(name, trials);
      } catch (RuntimeException | LinkageError e) {
        System.getLogger("guardian.config")
            .log(Level.DEBUG, "cannot try changes on the bean " + name + ": " + e);
      }
    }
    return trials;
  }

  private void collect(String name, List<Trial> into) {
    BeanDefinition definition = beans.getMergedBeanDefinition(name);
    Class<?> exposed = beans.getType(name, false);
    if (exposed == null || definition.isAbstract() || name.startsWith(LiveProperties.BEAN_PREFIX)) {
      return;
    }
    Class<?> type = ClassUtils.getUserClass(exposed);
    Method factory =
        definition instanceof RootBeanDefinition root ? root.getResolvedFactoryMethod() : null;
    into.addAll(ValueTrial.find(beans, type, factory));

    // If a live value returned to the cache later, earlier beans would have another version.
    Class<?> live = definition.getResolvableType().as(Live.class).resolveGeneric(0);
    var ofLive =
        live == null ? null : AnnotationUtils.findAnnotation(live, ConfigurationProperties.class);
    if (ofLive != null) {
      into.add(environment ->
          binder.validate(
              ofLive.prefix(), binder.bind(environment, ofLive, Bindable.of(live)), true));
    }

    // What a method binds is often a resource, such as a pool, which must not be created twice.
    boolean isBoundByMethod =
        factory != null && factory.isAnnotationPresent(ConfigurationProperties.class);
    var annotation = AnnotationUtils.findAnnotation(type, ConfigurationProperties.class);
    if (annotation != null && !isBoundByMethod && !hasStaticState(type)) {
      BindMethod method =
          definition.getAttribute(BindMethod.class.getName()) instanceof BindMethod given
              ? given
              : BindMethod.JAVA_BEAN;
      Bindable<?> target = Bindable.of(type).withBindMethod(method);
      boolean isValidated = AnnotationUtils.findAnnotation(type, Validated.class) != null;
      into.add(environment ->
          binder.validate(
              annotation.prefix(), binder.bind(environment, annotation, target), isValidated));
    }
  }

  /** A setter that writes to a static field would hand a candidate to the application. */
  private static boolean hasStaticState(Class<?> type) {
    var fields = new ArrayList<Field>();
    ReflectionUtils.doWithFields(type, fields::add, field -> !field.isSynthetic());
    return fields.stream()
        .map(Field::getModifiers)
        .anyMatch(modifiers -> Modifier.isStatic(modifiers) && !Modifier.isFinal(modifiers));
  }
}
