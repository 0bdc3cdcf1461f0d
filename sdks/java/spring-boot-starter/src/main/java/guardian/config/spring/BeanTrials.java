package guardian.config.spring;

import guardian.config.Live;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.bind.handler.IgnoreTopLevelConverterNotFoundBindHandler;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.bind.validation.ValidationBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.validation.MessageInterpolatorFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.convert.ConversionService;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.validation.DirectFieldBindingResult;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;

/**
 * Derives trials from the bean definitions. Properties are bound to new objects, never to beans.
 */
final class BeanTrials {
  private static final boolean HAS_BEAN_VALIDATION =
      ClassUtils.isPresent("jakarta.validation.Validator", BeanTrials.class.getClassLoader());

  private final ConfigurableListableBeanFactory beans;
  private final List<ConversionService> conversions;
  private final Supplier<Constraints> constraints;

  BeanTrials(ConfigurableApplicationContext context) {
    beans = context.getBeanFactory();
    conversions = Conversions.of(beans);
    constraints = SingletonSupplier.of(() -> new Constraints(context));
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
    if (exposed == null || definition.isAbstract()) {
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
      into.add(
          environment ->
              validate(
                  ofLive.prefix(),
                  Binder.get(environment).bindOrCreate(ofLive.prefix(), live),
                  true));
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
      into.add(
          environment ->
              validate(annotation.prefix(), bind(environment, annotation, target), isValidated));
    }
  }

  private Object bind(
      TrialEnvironment environment, ConfigurationProperties annotation, Bindable<?> target) {
    BindHandler handler = new IgnoreTopLevelConverterNotFoundBindHandler();
    if (annotation.ignoreInvalidFields()) {
      handler = new IgnoreErrorsBindHandler(handler);
    }
    if (!annotation.ignoreUnknownFields()) {
      handler = new NoUnboundElementsBindHandler(handler, new UnboundElementsSourceFilter());
    }
    String validator = EnableConfigurationProperties.VALIDATOR_BEAN_NAME;
    if (beans.containsBean(validator)) {
      handler = new ValidationBindHandler(handler, beans.getBean(validator, Validator.class));
    }

    var binder =
        new Binder(
            ConfigurationPropertySources.get(environment),
            new PropertySourcesPlaceholdersResolver(environment),
            conversions,
            beans::copyRegisteredEditorsTo,
            handler,
            null);
    return binder.bindOrCreate(annotation.prefix(), target);
  }

  private void validate(String prefix, Object value, boolean checksConstraints) {
    if (HAS_BEAN_VALIDATION && checksConstraints) {
      constraints.get().check(prefix, value);
    }
    if (value instanceof Validator validator && validator.supports(value.getClass())) {
      var errors = new DirectFieldBindingResult(value, prefix);
      validator.validate(value, errors);
      errors.failOnError(IllegalArgumentException::new);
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

  /** A class of its own, so that the others load without the optional library. */
  private static final class Constraints {
    private final LocalValidatorFactoryBean validator = new LocalValidatorFactoryBean();

    Constraints(ConfigurableApplicationContext context) {
      validator.setApplicationContext(context);
      validator.setMessageInterpolator(new MessageInterpolatorFactory(context).getObject());
      validator.afterPropertiesSet();
    }

    void check(String prefix, Object value) {
      List<String> faults =
          validator.validate(value).stream()
              .map(fault -> prefix + "." + fault.getPropertyPath() + " " + fault.getMessage())
              .sorted()
              .toList();
      if (!faults.isEmpty()) {
        throw new IllegalArgumentException(String.join("; ", faults));
      }
    }
  }
}
