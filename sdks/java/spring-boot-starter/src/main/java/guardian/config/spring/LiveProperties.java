package guardian.config.spring;

import guardian.config.FakeGuardian;
import guardian.config.Live;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotationUtils;

/**
 * Binds and validates a new object for each change of the imported configs. A failure rejects the
 * change. Other property sources keep their precedence. Without an import, the value never changes.
 *
 * <pre>{@code
 * Live<Limits> limits = properties.bind(Limits.class);
 * }</pre>
 */
public final class LiveProperties {
  static final String BEAN_PREFIX = "guardianLive-";

  private final ImportedConfigs configs;
  private final ConfigurableApplicationContext context;

  LiveProperties(ImportedConfigs configs, ConfigurableApplicationContext context) {
    this.configs = configs;
    this.context = context;
  }

  /**
   * Binds a type that has the annotation {@link ConfigurationProperties}.
   *
   * @throws guardian.config.GuardianException if the type refuses the present properties
   */
  public <T> Live<T> bind(Class<T> type) {
    var annotation = AnnotationUtils.findAnnotation(type, ConfigurationProperties.class);
    if (annotation == null) {
      throw new IllegalArgumentException(type.getName() + " lacks @ConfigurationProperties");
    }

    var values = new Values<>(new PropertiesBinder(context), annotation, type);
    Live<T> live = configs.bind(context.getEnvironment(), values::create);
    if (!PropertiesBinder.HAS_BEAN_VALIDATION) {
      // A plain binding refuses a type whose constraints nothing would check.
      FakeGuardian.of(Map.of()).bindAll(List.of(), documents -> live.get());
    }
    showInActuator(type, live);
    return live;
  }

  /** The endpoint configprops lists only beans. This one is neither injected nor bound again. */
  private synchronized <T> void showInActuator(Class<T> type, Live<T> live) {
    String name = BEAN_PREFIX + type.getName();
    if (context.getBeanFactory() instanceof BeanDefinitionRegistry registry
        && !registry.containsBeanDefinition(name)) {
      var definition = new RootBeanDefinition(type, BeanDefinition.SCOPE_PROTOTYPE, live);
      definition.setAutowireCandidate(false);
      definition.setSynthetic(true);
      registry.registerBeanDefinition(name, definition);
    }
  }

  /** Keeps the object while its properties stay the same, because its class may lack equals. */
  private static final class Values<T> {
    private final PropertiesBinder binder;
    private final ConfigurationProperties annotation;
    private final Class<T> type;
    private Map<List<String>, Object> inputs;
    private T last;

    Values(PropertiesBinder binder, ConfigurationProperties annotation, Class<T> type) {
      this.binder = binder;
      this.annotation = annotation;
      this.type = type;
    }

    T create(TrialEnvironment environment) {
      T value = binder.bind(environment, annotation, Bindable.of(type));
      binder.validate(annotation.prefix(), value, true);
      if (!environment.inputs.equals(inputs)) {
        inputs = environment.inputs;
        last = value;
      }
      return last;
    }
  }
}
