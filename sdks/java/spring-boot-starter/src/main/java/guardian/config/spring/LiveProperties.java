package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.Guardian;
import guardian.config.Live;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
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
    List<PropertySource<?>> sources = sourcesWith(documents);
    var binder =
        new Binder(
            ConfigurationPropertySources.from(sources),
            new PropertySourcesPlaceholdersResolver(sources));
    try {
      T value = binder.bindOrCreate(prefix, type);
      if (value instanceof Validator validator) {
        validator.validateObject(value).failOnError(IllegalArgumentException::new);
      }
      return value;
    } catch (BindException e) {
      throw new IllegalArgumentException(
          e.getName() + ": " + NestedExceptionUtils.getMostSpecificCause(e).getMessage(), e);
    }
  }

  /** Returns the property sources as they would be with these documents. */
  private List<PropertySource<?>> sourcesWith(JsonNode documents) {
    var sources = new ArrayList<PropertySource<?>>();
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source instanceof GuardianPropertySource imported) {
        sources.add(
            new MapPropertySource(
                source.getName(), GuardianPropertySource.flatten(documents.get(imported.key))));
      } else if (!ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
        sources.add(source);
      }
    }
    return sources;
  }
}
