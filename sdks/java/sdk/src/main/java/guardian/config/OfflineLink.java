package guardian.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Takes one state from an export, for development without a server. */
record OfflineLink(Path file, Selection selection, Changes changes) implements Link {
  static final String VARIABLE = "GUARDIAN_OFFLINE_FILE";

  @Override
  public Optional<String> start() {
    String name = file + " (" + VARIABLE + ")";
    changes.bindings.origin = name;
    try {
      changes.offer(ExportFile.read(file, selection));
    } catch (IOException e) {
      throw new GuardianException("cannot use " + name + ": " + e.getMessage());
    }
    changes.settle();
    return Optional.of("using the configs in " + name + ", and no server");
  }

  @Override
  public void requireSelected(String key) {
    selection.require(key);
  }
}
