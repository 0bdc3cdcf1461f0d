package guardian.config;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.UUID;

/** The id of an instance, whose slot is held by a locked file. */
final class Identity {
  private static final int SLOTS_MAX = 4096;
  private static final int PART_CHARS_MAX = 56;

  final String id;
  final String bootId = UUID.randomUUID().toString();
  private final Settings settings;
  private String claim;
  private FileChannel channel;

  Identity(Settings settings) {
    this.settings = settings;
    String service = clean(settings.service);
    id = clean(host()) + ":" + service + ":" + takeSlot(service);
  }

  String header() {
    var header = new StringBuilder(Json.quote(id));
    settings.labels.forEach((name, value) -> header.append(";" + name + "=" + Json.quote(value)));
    return header.toString();
  }

  void release() {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      Log.debug("cannot release the slot: " + e);
    }
    if (claim != null) {
      System.clearProperty(claim);
    }
    claim = null;
    channel = null;
  }

  private String takeSlot(String service) {
    for (int slot = 0; slot < SLOTS_MAX; slot++) {
      String name = "guardian-sdk-" + service.replace(':', '-') + "-" + slot + ".lock";
      // Closing any channel of a file drops the process's POSIX lock, so a held file must not be
      // opened again. Unlike a static field, a system property is shared by all class loaders.
      if (System.getProperties().putIfAbsent(name, "held") != null) {
        continue;
      }
      claim = name;
      Path file = Path.of(System.getProperty("java.io.tmpdir"), name);
      boolean isTaken = true;
      try {
        channel =
            FileChannel.open(
                file,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS);
        if (channel.tryLock() != null) {
          return Integer.toString(slot);
        }
      } catch (IOException e) {
        // A file that cannot be opened belongs to another user.
        isTaken = channel == null && Files.exists(file, LinkOption.NOFOLLOW_LINKS);
      }
      if (!isTaken) {
        // The claim still keeps the clients of this process apart.
        return "p" + ProcessHandle.current().pid() + (slot == 0 ? "" : "-" + slot);
      }
      release();
    }
    return "p" + ProcessHandle.current().pid();
  }

  private static String host() {
    try {
      // The file spares a DNS query, which can be slow or fail.
      Path file = Path.of("/proc/sys/kernel/hostname");
      return Files.isReadable(file)
          ? Files.readAllLines(file).get(0)
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      return Settings.first(System.getenv("HOSTNAME"), UUID.randomUUID().toString());
    }
  }

  /** A long name ends with its hash, because the names of pods differ only at their end. */
  private static String clean(String name) {
    String part = name.replaceAll("[^A-Za-z0-9._:@-]", "-");
    String hash = HexFormat.of().toHexDigits(name.hashCode());
    return part.length() <= PART_CHARS_MAX
        ? part
        : part.substring(0, PART_CHARS_MAX - hash.length()) + hash;
  }
}
