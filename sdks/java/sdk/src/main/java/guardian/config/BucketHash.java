package guardian.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The 32-bit MurmurHash3 (for x86, with the seed 0) of a value as deterministic CBOR (RFC 8949,
 * section 4.2.1). The bytes are hashed as they arise. Any change to this moves users between
 * variants.
 */
final class BucketHash {
  /** It ends the descent into a context that contains itself. */
  private static final int DEPTH_MAX = 64;

  private static final int UNSIGNED = 0;
  private static final int NEGATIVE = 1;
  private static final int TEXT = 3;
  private static final int ARRAY = 4;
  private static final int MAP = 5;

  private static final Comparator<byte[]> KEY_ORDER =
      Comparator.<byte[]>comparingInt(key -> key.length).thenComparing(Arrays::compareUnsigned);

  private int hash;
  private int word;
  private int length;

  private BucketHash() {}

  static int of(Object subject) {
    var state = new BucketHash();
    state.encode(subject, 0);
    return state.finish();
  }

  /** Begins the pair of a flag's key and a targeting key. The result never changes. */
  static BucketHash ofFlag(String key) {
    var state = new BucketHash();
    state.encodeHead(ARRAY, 2);
    state.encodeText(key);
    return state;
  }

  /** Returns the hash of the pair that {@link #ofFlag} has begun. */
  int withUser(String user) {
    var state = new BucketHash();
    state.hash = hash;
    state.word = word;
    state.length = length;
    state.encodeText(user);
    return state.finish();
  }

  /** Whether the number is an integer from -2^63 to just below the end. */
  static boolean isWhole(double number, double end) {
    return number == Math.rint(number) && -0x1p63 <= number && number < end;
  }

  private void encode(Object value, int depth) {
    if (depth > DEPTH_MAX) {
      throw new RuleValues.Failure("the context is nested too deeply");
    }
    if (value instanceof String text) {
      encodeText(text);
    } else if (value instanceof Number number) {
      encodeNumber(number.doubleValue());
    } else if (value instanceof List<?> items) {
      encodeHead(ARRAY, items.size());
      items.forEach(item -> encode(item, depth + 1));
    } else if (value instanceof Map<?, ?> members) {
      encodeHead(MAP, members.size());
      Comparator<Object> order =
          Comparator.comparing(name -> name.toString().getBytes(UTF_8), KEY_ORDER);
      for (Object name : members.keySet().stream().sorted(order).toList()) {
        encodeText(name.toString());
        encode(ContextValues.of(members.get(name)), depth + 1);
      }
    } else {
      add(value == null ? 0xf6 : value.equals(true) ? 0xf5 : 0xf4);
    }
  }

  private void encodeText(String text) {
    // ASCII is its own UTF-8, and so needs no copy.
    String bytes = isAscii(text) ? text : new String(text.getBytes(UTF_8), ISO_8859_1);
    encodeHead(TEXT, bytes.length());
    for (int at = 0; at < bytes.length(); at++) {
      add(bytes.charAt(at));
    }
  }

  private static boolean isAscii(String text) {
    int bits = 0;
    for (int at = 0; at < text.length(); at++) {
      bits |= text.charAt(at);
    }
    return bits < 0x80;
  }

  private void encodeNumber(double number) {
    if (isWhole(number, 0x1p63)) {
      long whole = (long) number;
      encodeHead(whole < 0 ? NEGATIVE : UNSIGNED, whole < 0 ? -1 - whole : whole);
    } else if (isWhole(number, 0x1p64)) {
      write(27, (long) (number - 0x1p64), 8);
    } else if (halfPrecision(number) >= 0) {
      write(0xf9, halfPrecision(number), 2);
    } else if ((float) number == number) {
      write(0xfa, Float.floatToIntBits((float) number), 4);
    } else {
      write(0xfb, Double.doubleToLongBits(number), 8);
    }
  }

  private void encodeHead(int majorType, long argument) {
    int type = majorType << 5;
    if (argument < 24) {
      add(type | (int) argument);
    } else {
      int size = argument < 1L << 8 ? 0 : argument < 1L << 16 ? 1 : argument < 1L << 32 ? 2 : 3;
      write(type | (24 + size), argument, 1 << size);
    }
  }

  private void write(int initialByte, long argument, int bytes) {
    add(initialByte);
    for (int at = bytes - 1; at >= 0; at--) {
      add((int) (argument >>> 8 * at) & 0xff);
    }
  }

  /** Returns the bits of the 16-bit float with exactly this value, or -1. */
  private static long halfPrecision(double number) {
    int sign = number < 0 ? 0x8000 : 0;
    if (!Double.isFinite(number)) {
      return Double.isNaN(number) ? 0x7e00 : sign | 0x7c00;
    }

    // Every such float is a multiple of 2^-24 with at most 11 significant bits.
    double scaled = Math.abs(number) * 0x1p24;
    long units = (long) scaled;
    int shift = Math.max(Long.SIZE - Long.numberOfLeadingZeros(units) - 11, 0);
    boolean fits = isWhole(scaled, 0x1p40) && Long.numberOfTrailingZeros(units) >= shift;
    return fits ? sign | ((shift << 10) + (units >> shift)) : -1;
  }

  private void add(int unsignedByte) {
    word |= unsignedByte << 8 * (length & 3);
    if ((++length & 3) == 0) {
      hash = Integer.rotateLeft(hash ^ scramble(word), 13) * 5 + 0xe6546b64;
      word = 0;
    }
  }

  private int finish() {
    int mixed = hash ^ scramble(word) ^ length;
    mixed = (mixed ^ mixed >>> 16) * 0x85ebca6b;
    mixed = (mixed ^ mixed >>> 13) * 0xc2b2ae35;
    return mixed ^ mixed >>> 16;
  }

  private static int scramble(int word) {
    return Integer.rotateLeft(word * 0xcc9e2d51, 15) * 0x1b873593;
  }
}
