package guardian.config.spring;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import guardian.config.Guardian;
import guardian.config.Integration;
import guardian.config.Live;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The imported property sources. They are found by name, because libraries may wrap them. */
final class ImportedConfigs {
  private static final String JASYPT_RESOLVER = "lazyEncryptablePropertyResolver";

  final Integration integration;

  /** The sources by key. */
  final Map<String, GuardianPropertySource> sources = new HashMap<>();

  private volatile UnaryOperator<Object> decryption = UnaryOperator.identity();

  ImportedConfigs(Guardian guardian) {
    integration = new Integration(guardian);
  }

  /** Returns the keys of the imports that an environment has. */
  static List<String> keysIn(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .map(PropertySource::getName)
        .filter(name -> name.startsWith(GuardianConfigData.PREFIX))
        .map(name -> name.substring(GuardianConfigData.PREFIX.length()))
        .toList();
  }

  GuardianPropertySource load(String key, boolean isOptional) {
    return sources.computeIfAbsent(
        key,
        absent -> {
          var source =
              new GuardianPropertySource(
                  key, isOptional ? integration.optional(key) : integration.stable(key));
          integration.noteUsage(key, source.usage);
          return source;
        });
  }

  Optional<GuardianPropertySource> named(String name) {
    return sources.values().stream().filter(source -> source.getName().equals(name)).findAny();
  }

  ObjectNode stableDocuments() {
    ObjectNode documents = JsonNodeFactory.instance.objectNode();
    sources.forEach((key, source) -> documents.set(key, source.getSource().get()));
    return documents;
  }

  /** Makes a live value from the environment as each change would leave it. */
  <T> Live<T> bind(ConfigurableEnvironment environment, Function<TrialEnvironment, T> create) {
    return integration.bindAll(
        sources.keySet(),
        documents -> {
          var changed = new TrialEnvironment(environment, this, documents);
          try {
            T value = create.apply(changed);
            changed.recordReads(PropertyUsage::readByLiveValue);
            return value;
          } catch (BindException e) {
            throw TrialEnvironment.refusal(e);
          }
        });
  }

  /** Changes cannot be read through Jasypt's wrapper, which has the stable values and a cache. */
  void findDecryption(BeanFactory beans) {
    if (beans.containsBean(JASYPT_RESOLVER)) {
      Object resolver = beans.getBean(JASYPT_RESOLVER);
      Method resolve =
          ClassUtils.getMethod(resolver.getClass(), "resolvePropertyValue", String.class);
      decryption = text -> ReflectionUtils.invokeMethod(resolve, resolver, text);
    }
  }

  Object decrypt(Object value) {
    return value instanceof String ? decryption.apply(value) : value;
  }
}
