package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;

/** The sources that win over an import, apart from other imports. */
final class Overrides {
  private final String imported;
  private final Map<String, ConfigurationPropertySource> sources = new LinkedHashMap<>();
  private final Set<String> checked = new HashSet<>();

  Overrides(ConfigurableEnvironment environment, String imported) {
    this.imported = imported;
    environment.getPropertySources().stream()
        .takeWhile(source -> !source.getName().equals(imported))
        .filter(source -> !source.getName().startsWith(GuardianConfigData.PREFIX))
        .filter(
            source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
        .forEach(source -> sources.put(source.getName(), ConfigurationPropertySource.from(source)));
    sources.values().removeIf(Objects::isNull); // Spring Boot cannot adapt every source.
  }

  boolean has(String property) {
    return sourceOf(property).isPresent();
  }

  /** Warns once for each property of a document that has no effect. */
  void warnAbout(JsonNode document) {
    for (String property : GuardianPropertySource.flatten(document).keySet()) {
      if (checked.add(property)) {
        sourceOf(property).ifPresent(source -> warn(property, source));
      }
    }
  }

  private void warn(String property, String source) {
    System.getLogger("guardian.config")
        .log(Level.WARNING, property + " of " + imported + " is overridden by " + source);
  }

  private Optional<String> sourceOf(String property) {
    var name = ConfigurationPropertyName.adapt(property, '.');
    return sources.keySet().stream()
        .filter(source -> sources.get(source).getConfigurationProperty(name) != null)
        .findFirst();
  }
}
