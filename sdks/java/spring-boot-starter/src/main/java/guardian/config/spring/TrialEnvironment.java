package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/** The environment as it would be with other documents. It notes which properties are read. */
final class TrialEnvironment extends AbstractEnvironment {
  TrialEnvironment(ConfigurableEnvironment real, JsonNode documents) {
    for (PropertySource<?> source : real.getPropertySources()) {
      if (source instanceof GuardianPropertySource imported) {
        getPropertySources().addLast(new Replacement(imported, documents.get(imported.key)));
      } else if (!ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
        getPropertySources().addLast(source);
      }
    }
    ConfigurationPropertySources.attach(this);
  }

  /** Hands the names that were read to the usage of each import. */
  void recordReads(BiConsumer<PropertyUsage, String> recorder) {
    for (PropertySource<?> source : getPropertySources()) {
      if (source instanceof Replacement replacement) {
        replacement.read.forEach(name -> recorder.accept(replacement.usage, name));
      }
    }
  }

  /** Returns a refusal whose message has the property and the cause. */
  static IllegalArgumentException refusal(BindException failure) {
    String cause = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
    return new IllegalArgumentException(failure.getName() + ": " + cause, failure);
  }

  private static final class Replacement extends MapPropertySource {
    final PropertyUsage usage;
    final Set<String> read = new HashSet<>();

    Replacement(GuardianPropertySource imported, JsonNode document) {
      super(imported.getName(), GuardianPropertySource.flatten(document));
      usage = imported.usage;
    }

    @Override
    public Object getProperty(String property) {
      read.add(property);
      return super.getProperty(property);
    }
  }
}
