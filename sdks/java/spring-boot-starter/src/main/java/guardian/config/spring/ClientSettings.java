package guardian.config.spring;

import guardian.config.Guardian;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.StringUtils;

/** The properties {@code guardian.*}, with those of the active profiles. */
final class ClientSettings {
  private static final List<String> DECISIVE =
      List.of("guardian.enabled", "guardian.server", "guardian.project", "guardian.environment");

  private final Binder local;
  private final Binder loaded;

  /** Takes the properties of the {@link Preview}, and those that are loaded at the first import. */
  ClientSettings(Binder local, Binder loaded) {
    this.local = local;
    this.loaded = loaded;
  }

  boolean isEnabled() {
    return find("guardian.enabled", Bindable.of(Boolean.class)).orElse(true);
  }

  boolean hasPrefixOf(String key) {
    return list("guardian.prefixes").stream().flatMap(Stream::of).anyMatch(key::startsWith);
  }

  void applyTo(Guardian.Builder builder) {
    text("spring.application.name").ifPresent(builder::service);
    list("guardian.server").ifPresent(builder::servers);
    text("guardian.project").ifPresent(builder::project);
    text("guardian.environment").ifPresent(builder::environment);
    text("guardian.token").ifPresent(builder::token);
    text("guardian.token-file").map(Path::of).ifPresent(builder::tokenFile);
    text("guardian.ca-file").map(Path::of).ifPresent(builder::caFile);
    list("guardian.prefixes").ifPresent(builder::prefixes);
    list("guardian.consumers").ifPresent(builder::consumers);
    find("guardian.labels", Bindable.mapOf(String.class, String.class)).ifPresent(builder::labels);
    find("guardian.cache-secrets", Bindable.of(Boolean.class)).ifPresent(builder::cacheSecrets);
  }

  /** A location wins over the general settings, but must not silently overrule a profile. */
  void requireAgreement(String name, String inLocation) {
    String value = text(name).orElse(inLocation);
    if (!value.equals(inLocation) && !value.equals(loaded.bind(name, String.class).orElse(null))) {
      throw new IllegalStateException(
          "%s is %s, but the import names %s: write the import as guardian:KEY"
              .formatted(name, value, inLocation));
    }
  }

  /** Throws if the complete environment asks for other configs than those that were loaded. */
  void requireUnchanged(Binder complete) {
    Bindable<List<String>> type = Bindable.listOf(String.class);
    for (String name : DECISIVE) {
      if (!find(name, type).orElse(List.of()).equals(complete.bind(name, type).orElse(List.of()))) {
        throw new IllegalStateException(
            name
                + " changed after the import: set it, and the active profiles,"
                + " in a local file, a variable or an argument");
      }
    }
  }

  private Optional<String> text(String name) {
    return find(name, Bindable.of(String.class)).filter(StringUtils::hasText);
  }

  private Optional<String[]> list(String name) {
    return find(name, Bindable.listOf(String.class)).map(items -> items.toArray(String[]::new));
  }

  /** A value or its placeholder may come from another remote import, which the preview lacks. */
  private <T> Optional<T> find(String name, Bindable<T> type) {
    T value = local.bind(name, type).orElse(null);
    boolean isComplete = value != null && !value.toString().contains("${");
    return Optional.ofNullable(isComplete ? value : loaded.bind(name, type).orElse(value));
  }
}
