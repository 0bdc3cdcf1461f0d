package guardian.config.spring;

import java.util.List;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindHandler;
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
import org.springframework.core.convert.ConversionService;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.validation.DirectFieldBindingResult;
import org.springframework.validation.Validator;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;

/** Binds and validates new objects as Spring Boot does its properties beans. */
final class PropertiesBinder {
  static final boolean HAS_BEAN_VALIDATION =
      PropertiesBinder.class
              .getClassLoader()
              .getResource("META-INF/services/jakarta.validation.spi.ValidationProvider")
          != null;

  private final ConfigurableListableBeanFactory beans;
  private final List<ConversionService> conversions;
  private final Supplier<Constraints> constraints;

  PropertiesBinder(ConfigurableApplicationContext context) {
    beans = context.getBeanFactory();
    conversions = Conversions.of(beans);
    constraints = SingletonSupplier.of(() -> new Constraints(context));
  }

  <T> T bind(TrialEnvironment environment, ConfigurationProperties annotation, Bindable<T> target) {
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

  void validate(String prefix, Object value, boolean checksConstraints) {
    if (HAS_BEAN_VALIDATION && checksConstraints) {
      constraints.get().check(prefix, value);
    }
    if (value instanceof Validator validator && validator.supports(value.getClass())) {
      var errors = new DirectFieldBindingResult(value, prefix);
      validator.validate(value, errors);
      errors.failOnError(IllegalArgumentException::new);
    }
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
