package guardian.config.spring;

import dev.openfeature.sdk.OpenFeatureAPI;
import guardian.config.Guardian;
import guardian.config.GuardianProvider;

/** The only class that names OpenFeature, which is an optional dependency. */
final class OpenFeatureSetup {
  private OpenFeatureSetup() {}

  static void setProvider(Guardian guardian) {
    OpenFeatureAPI.getInstance().setProviderAndWait(new GuardianProvider(guardian));
  }
}
