package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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
  /** The imported values that were read, by the names of their source and property. */
  final Map<List<String>, Object> inputs = new HashMap<>();

  private final ImportedConfigs configs;

  TrialEnvironment(ConfigurableEnvironment real, ImportedConfigs configs, JsonNode documents) {
    this.configs = configs;
    for (PropertySource<?> source : real.getPropertySources()) {
      GuardianPropertySource imported = configs.named(source.getName()).orElse(null);
      if (imported != null) {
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

  private final class Replacement extends MapPropertySource {
    final PropertyUsage usage;
    final Set<String> read = new HashSet<>();

    Replacement(GuardianPropertySource imported, JsonNode document) {
      super(imported.getName(), imported.propertiesOf(document));
      usage = imported.usage;
    }

    @Override
    public Object getProperty(String property) {
      read.add(property);
      Object value = super.getProperty(property);
      if (value != null) {
        inputs.put(List.of(getName(), property), value);
      }
      return configs.decrypt(value);
    }
  }
}
