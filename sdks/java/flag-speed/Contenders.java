import com.launchdarkly.sdk.LDContext;
import com.launchdarkly.sdk.server.Components;
import com.launchdarkly.sdk.server.LDClient;
import com.launchdarkly.sdk.server.LDConfig;
import com.launchdarkly.sdk.server.integrations.FileData;
import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.FeatureProvider;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.Structure;
import guardian.config.Flags;
import io.getunleash.engine.Context;
import io.getunleash.engine.UnleashEngine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Sets each contender up, and converts the contexts for it. The peers connect to nothing. */
final class Contenders {
  private static final String USER = "targetingKey";

  private Contenders() {}

  static Contender direct(Flags flags, List<Map<String, String>> contexts) {
    List<Map<String, String>> users = contexts.stream().map(Map::copyOf).toList();
    return key -> {
      long sum = 0;
      for (int at = 0; at < users.size(); at++) {
        sum += flags.isOn(key, users.get(at)) ? at + 1 : 0;
      }
      return sum;
    };
  }

  static Contender openFeature(FeatureProvider provider, List<Map<String, String>> contexts) {
    String domain = provider.getMetadata().getName();
    OpenFeatureAPI.getInstance().setProviderAndWait(domain, provider);
    Client client = OpenFeatureAPI.getInstance().getClient(domain);
    List<ImmutableContext> users =
        contexts.stream()
            .map(user -> Structure.mapToStructure(new HashMap<>(user)))
            .map(user -> new ImmutableContext(user.asMap()))
            .toList();
    return key -> {
      long sum = 0;
      for (int at = 0; at < users.size(); at++) {
        sum += client.getBooleanValue(key, false, users.get(at)) ? at + 1 : 0;
      }
      return sum;
    };
  }

  static Contender launchDarkly(Path file, List<Map<String, String>> contexts) {
    LDConfig config =
        new LDConfig.Builder()
            .dataSource(FileData.dataSource().filePaths(file))
            .events(Components.noEvents())
            .diagnosticOptOut(true)
            .logging(Components.noLogging())
            .build();
    var client = new LDClient("unused", config);
    List<LDContext> users = contexts.stream().map(Contenders::forLaunchDarkly).toList();
    return key -> {
      long sum = 0;
      for (int at = 0; at < users.size(); at++) {
        sum += client.boolVariation(key, users.get(at), false) ? at + 1 : 0;
      }
      return sum;
    };
  }

  static Contender unleash(Path file, List<Map<String, String>> contexts) throws Exception {
    var engine = new UnleashEngine();
    engine.takeState(Files.readString(file));
    List<Context> users = contexts.stream().map(Contenders::forUnleash).toList();
    return key -> {
      long sum = 0;
      for (int at = 0; at < users.size(); at++) {
        sum += engine.isEnabled(key, users.get(at)).value ? at + 1 : 0;
      }
      return sum;
    };
  }

  private static LDContext forLaunchDarkly(Map<String, String> user) {
    var context = LDContext.builder(user.get(USER));
    attributes(user).forEach(context::set);
    return context.build();
  }

  private static Context forUnleash(Map<String, String> user) {
    var context = new Context();
    context.setUserId(user.get(USER));
    context.setProperties(attributes(user));
    return context;
  }

  private static Map<String, String> attributes(Map<String, String> user) {
    var attributes = new HashMap<>(user);
    attributes.remove(USER);
    return attributes;
  }
}
