package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.Guardian;
import guardian.config.Live;
import java.util.ArrayList;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.validation.Validator;

/**
 * Binds and validates a new object for each change of the imported configs. A failure rejects the
 * change. Other property sources keep their precedence. Without an import, the value never changes.
 *
 * <pre>{@code
 * Live<Limits> limits = properties.bind(Limits.class);
 * }</pre>
 */
public final class LiveProperties {
  private final Guardian guardian;
  private final ConfigurableEnvironment environment;

  LiveProperties(Guardian guardian, ConfigurableEnvironment environment) {
    this.guardian = guardian;
    this.environment = environment;
  }

  /**
   * Binds a type that has the annotation {@link ConfigurationProperties}.
   *
   * @throws GuardianException if the type refuses the present properties
   */
  public <T> Live<T> bind(Class<T> type) {
    var annotation = AnnotationUtils.findAnnotation(type, ConfigurationProperties.class);
    if (annotation == null) {
      throw new IllegalArgumentException(type.getName() + " lacks @ConfigurationProperties");
    }
    var keys = new ArrayList<String>();
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source instanceof GuardianPropertySource imported) {
        keys.add(imported.key);
      }
    }
    return guardian.bindAll(keys, documents -> create(annotation.prefix(), type, documents));
  }

  private <T> T create(String prefix, Class<T> type, JsonNode documents) {
    var changed = new TrialEnvironment(environment, documents);
    try {
      T value = Binder.get(changed).bindOrCreate(prefix, type);
      if (value instanceof Validator validator) {
        validator.validateObject(value).failOnError(IllegalArgumentException::new);
      }
      changed.recordReads(PropertyUsage::readByLiveValue);
      return value;
    } catch (BindException e) {
      throw TrialEnvironment.refusal(e);
    }
  }
}
