package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;

/** Hands the counts of routes to the next process with the same id. Failures are only logged. */
final class RouteFile {
  interface ItemWriter<T> {
    void write(T item) throws IOException;
  }

  interface ItemReader {
    void read() throws IOException;
  }

  /** Writes times of the steady clock as those of the wall clock. */
  static final class Output extends DataOutputStream {
    private final long wallOffset;

    private Output(OutputStream target, long now) {
      super(target);
      wallOffset = wallNanos() - now;
    }

    void writeTime(long time) throws IOException {
      writeLong(time + wallOffset);
    }

    void writeCounts(long[] counts) throws IOException {
      for (long count : counts) {
        writeLong(count);
      }
    }

    <T> void writeEach(Collection<T> items, ItemWriter<T> writer) throws IOException {
      writeInt(items.size());
      for (T item : items) {
        writer.write(item);
      }
    }
  }

  /** Reads what {@link Output} has written. */
  static final class Input extends DataInputStream {
    private final long now;
    private final long wallOffset;

    private Input(byte[] content, long now) {
      super(new ByteArrayInputStream(content));
      this.now = now;
      wallOffset = wallNanos() - now;
    }

    /** The wall clock may have been set back, and no age may be negative. */
    long readTime() throws IOException {
      return Math.min(readLong() - wallOffset, now);
    }

    void readCounts(long[] counts) throws IOException {
      for (int index = 0; index < counts.length; index++) {
        counts[index] = readLong();
      }
    }

    void readEach(ItemReader reader) throws IOException {
      for (int left = readInt(); left > 0; left--) {
        reader.read();
      }
    }
  }

  /** Another layout needs another text, so that its files are ignored. */
  private static final String FORMAT = "guardian java routes 3";

  private static final String ENDING = ".routes";
  private static final int BYTES_MAX = 1 << 22;

  private final Path file;

  RouteFile(Settings settings, String id) {
    String owner = String.join("\n", settings.project, settings.environment, id);
    UUID hash = UUID.nameUUIDFromBytes(owner.getBytes(UTF_8));
    file = settings.cacheDir.toAbsolutePath().resolve(hash + ENDING);
  }

  /** Reads and deletes the file. */
  void load(Routes routes, long now) {
    if (!Files.isRegularFile(file)) {
      return;
    }
    try {
      boolean isOld = isOld(file.toFile());
      byte[] content;
      try (var in = new FileInputStream(file.toFile())) {
        content = in.readNBytes(BYTES_MAX);
      }
      Files.delete(file);

      var in = new Input(content, now);
      if (!isOld && isIntact(content) && in.readUTF().equals(FORMAT)) {
        routes.read(in, now);
      }
    } catch (IOException | RuntimeException e) {
      Log.debug("cannot read the counts of routes in " + file + ": " + e);
    }
  }

  void save(Routes routes, long now) {
    if (routes.isEmpty()) {
      return;
    }
    try {
      var content = new ByteArrayOutputStream();
      var out = new Output(content, now);
      out.writeUTF(FORMAT);
      routes.write(out);
      out.writeLong(checksum(content.toByteArray(), content.size()));
      replace(content);
      deleteOldFiles();
    } catch (IOException | RuntimeException e) {
      Log.warn("cannot save the counts of routes in " + file + ": " + e);
    }
  }

  private void replace(ByteArrayOutputStream content) throws IOException {
    if (!Files.isDirectory(file.getParent())) {
      Files.createDirectories(file.getParent());
    }
    Path draft = Files.createTempFile(file.getParent(), ".", ".tmp"); // It has the mode 0600.
    try {
      // A channel would fail on an application's thread that is interrupted.
      try (var out = new FileOutputStream(draft.toFile())) {
        content.writeTo(out);
      }
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private void deleteOldFiles() {
    File[] others = file.getParent().toFile().listFiles((folder, name) -> name.endsWith(ENDING));
    for (File other : Objects.requireNonNullElse(others, new File[0])) {
      if (isOld(other)) {
        other.delete();
      }
    }
  }

  private static boolean isOld(File saved) {
    long ageMs = System.currentTimeMillis() - saved.lastModified();
    return ageMs > TimeUnit.NANOSECONDS.toMillis(Tally.MEMORY);
  }

  private static boolean isIntact(byte[] content) {
    int length = content.length - Long.BYTES;
    return length >= 0 && ByteBuffer.wrap(content).getLong(length) == checksum(content, length);
  }

  private static long checksum(byte[] content, int length) {
    var sum = new CRC32();
    sum.update(content, 0, length);
    return sum.getValue();
  }

  private static long wallNanos() {
    return ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
  }
}
