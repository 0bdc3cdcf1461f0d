package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;

/** The name of a route. The flag and the variant are null, unless it stands for a variant. */
record RouteKey(String name, String flag, String variant) {
  static final int NAME_BYTES_MAX = 160;
  static final int VARIANT_BYTES_MAX = 64;

  RouteKey(String name) {
    this(name, null, null);
  }

  /** Returns the number by which a node asks for it, which is the 32-bit FNV-1a hash. */
  long number() {
    String text = flag == null ? name : name + "\n" + flag + "\n" + variant;
    int hash = 0x811c9dc5;
    for (byte each : text.getBytes(UTF_8)) {
      hash = (hash ^ Byte.toUnsignedInt(each)) * 0x01000193;
    }
    return Integer.toUnsignedLong(hash);
  }

  /** Returns a text as one line of valid Unicode, cut at the boundary of a character. */
  static String printable(String text, int bytesMax) {
    var line = new StringBuilder();
    int bytes = 0;
    for (int at = 0; at < text.length(); ) {
      int point = text.codePointAt(at);
      at += Character.charCount(point);
      if (Character.isISOControl(point) || Character.getType(point) == Character.SURROGATE) {
        point = ' ';
      }
      bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
      if (bytes > bytesMax) {
        break;
      }
      line.appendCodePoint(point);
    }
    return line.toString();
  }

  void write(RouteFile.Output out) throws IOException {
    out.writeUTF(name);
    out.writeBoolean(flag != null);
    if (flag != null) {
      out.writeUTF(flag);
      out.writeUTF(variant);
    }
  }

  static RouteKey read(RouteFile.Input in) throws IOException {
    String name = in.readUTF();
    return in.readBoolean() ? new RouteKey(name, in.readUTF(), in.readUTF()) : new RouteKey(name);
  }
}
