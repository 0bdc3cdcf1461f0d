package guardian.config.spring;

import guardian.config.GuardianException;
import java.util.List;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.ConfigDataResourceNotFoundException;
import org.springframework.core.Ordered;

/** Resolves and loads the locations {@code guardian:KEY} and {@code guardian:PROJECT/ENV/KEY}. */
final class GuardianConfigData
    implements ConfigDataLocationResolver<GuardianConfigData.Config>,
        ConfigDataLoader<GuardianConfigData.Config>,
        Ordered {
  static final String PREFIX = "guardian:";

  /** During a preview, this resolver must get the locations of the others. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(PREFIX) || Preview.skips(location);
  }

  @Override
  public List<Config> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    if (Preview.skips(location)) {
      Preview.note(location);
      return List.of(new Config(location.getValue(), true));
    }

    var bootstrap = context.getBootstrapContext();
    if (!bootstrap.isRegistered(Imports.class)) {
      var imports = new Imports(context);
      bootstrap.register(Imports.class, ignored -> imports);
    }
    String key = bootstrap.get(Imports.class).add(location.getNonPrefixedValue(PREFIX));
    return List.of(new Config(key, location.isOptional()));
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, Config config) {
    Imports imports = context.getBootstrapContext().getOrElse(Imports.class, null);
    if (imports == null) {
      return ConfigData.EMPTY; // This is a preview.
    }
    try {
      return new ConfigData(List.of(imports.load(config.key, config.isOptional)));
    } catch (GuardianException e) {
      if (!config.isOptional) {
        throw e;
      }
      imports.warn("skipping " + config + ": " + e.getMessage());
      throw new ConfigDataResourceNotFoundException(config, e);
    }
  }

  static final class Config extends ConfigDataResource {
    private final String key;
    private final boolean isOptional;

    Config(String key, boolean isOptional) {
      super(isOptional);
      this.key = key;
      this.isOptional = isOptional;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Config config && key.equals(config.key);
    }

    @Override
    public int hashCode() {
      return key.hashCode();
    }

    @Override
    public String toString() {
      return PREFIX + key;
    }
  }
}
