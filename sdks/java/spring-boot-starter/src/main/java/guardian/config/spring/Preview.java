package guardian.config.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * The application's local properties, and the locations that they import. Spring Boot loads an
 * import before the files of the profiles, so these are read ahead into a copy of the environment.
 */
record Preview(Binder binder, List<ConfigDataLocation> locations) {
  static final Preview EMPTY = new Preview(new Binder(List.of()), List.of());

  private static final Pattern REMOTE =
      Pattern.compile("(?!file:|classpath:|configtree:|env:)[\\w-]{2,}:.*");
  private static final ThreadLocal<List<ConfigDataLocation>> SKIPPED = new ThreadLocal<>();

  /** Nothing is read until an import asks for the preview. */
  static void register(ApplicationEnvironmentPreparedEvent event) {
    event
        .getBootstrapContext()
        .registerIfAbsent(
            Preview.class, ignored -> read(event.getSpringApplication(), event.getEnvironment()));
  }

  /** A preview asks no server, neither Guardian nor another one. */
  static boolean skips(ConfigDataLocation location) {
    return SKIPPED.get() != null && REMOTE.matcher(location.getValue()).matches();
  }

  static void note(ConfigDataLocation location) {
    SKIPPED.get().add(location);
  }

  private static Preview read(SpringApplication application, ConfigurableEnvironment real) {
    ConfigurableEnvironment copy = new Copy();
    copy.merge(real);
    ConfigurationPropertySources.attach(copy);

    SKIPPED.set(new ArrayList<>());
    try {
      ConfigDataEnvironmentPostProcessor.applyTo(
          copy, application.getResourceLoader(), null, application.getAdditionalProfiles());
      return new Preview(Binder.get(copy), SKIPPED.get());
    } catch (RuntimeException e) {
      // The files may need remote properties. Spring Boot reports any other fault when it reads
      // them.
      return EMPTY;
    } finally {
      SKIPPED.remove();
    }
  }

  /** Leaves the choice of profiles to Spring Boot, as an application's environment does. */
  private static final class Copy extends AbstractEnvironment {
    @Override
    protected String doGetActiveProfilesProperty() {
      return null;
    }

    @Override
    protected String doGetDefaultProfilesProperty() {
      return null;
    }
  }
}
