package guardian.config.spring;

import guardian.config.GuardianException;
import java.util.List;
import org.springframework.boot.ConfigurableBootstrapContext;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.ConfigDataResourceNotFoundException;

/** Resolves and loads the locations {@code guardian:KEY} and {@code guardian:PROJECT/ENV/KEY}. */
final class GuardianConfigData
    implements ConfigDataLocationResolver<GuardianConfigData.Config>,
        ConfigDataLoader<GuardianConfigData.Config> {
  private static final String PREFIX = "guardian:";

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(PREFIX);
  }

  @Override
  public List<Config> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    ConfigurableBootstrapContext bootstrap = context.getBootstrapContext();
    bootstrap.registerIfAbsent(
        Imports.class, ignored -> new Imports(bootstrap, context.getBinder()));
    String key = bootstrap.get(Imports.class).add(location.getNonPrefixedValue(PREFIX));
    return List.of(new Config(key, location.isOptional()));
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, Config config) {
    Imports imports = context.getBootstrapContext().get(Imports.class);
    try {
      return new ConfigData(List.of(imports.load(config.key)));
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
