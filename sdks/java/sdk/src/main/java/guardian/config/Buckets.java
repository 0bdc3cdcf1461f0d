package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The operator {@code fractional}. It encodes a value as deterministic CBOR (RFC 8949, section
 * 4.2.1), and scales its 32-bit MurmurHash3 to the sum of the weights. Any change to this moves
 * users between variants.
 */
final class Buckets {
  private static final long WEIGHT_MAX = Integer.MAX_VALUE;

  private static final int UNSIGNED = 0;
  private static final int NEGATIVE = 1;
  private static final int TEXT = 3;
  private static final int ARRAY = 4;
  private static final int MAP = 5;

  private static final Comparator<byte[]> KEY_ORDER =
      Comparator.<byte[]>comparingInt(key -> key.length).thenComparing(Arrays::compareUnsigned);

  private final ByteArrayOutputStream encoded = new ByteArrayOutputStream();

  private Buckets() {}

  /** Returns null if there is nothing to hash, a bucket is malformed, or all weights are zero. */
  static Object choose(List<?> operands, Map<String, Object> context) {
    Object first = RuleValues.item(operands, 0);
    if (!(first instanceof List)) {
      return first == null ? null : pick(first, operands.subList(1, operands.size()));
    }
    if (context.get("targetingKey") instanceof String user && !user.isEmpty()) {
      return pick(List.of(((Map<?, ?>) context.get("$flagd")).get("flagKey"), user), operands);
    }
    return null;
  }

  private static Object pick(Object subject, List<?> buckets) {
    long[] weights = buckets.stream().mapToLong(Buckets::weight).toArray();
    long total = Arrays.stream(weights).sum();
    if (total > WEIGHT_MAX) {
      return null;
    }

    var encoder = new Buckets();
    encoder.encode(subject);
    long position = Integer.toUnsignedLong(murmur3(encoder.encoded.toByteArray())) * total >>> 32;
    for (int at = 0; at < weights.length; at++) {
      position -= weights[at];
      if (position < 0) {
        return ((List<?>) buckets.get(at)).get(0);
      }
    }
    return null;
  }

  /** Returns more than the maximum for a malformed bucket. */
  private static long weight(Object bucket) {
    if (bucket instanceof List<?> parts && !parts.isEmpty() && RuleValues.isScalar(parts.get(0))) {
      Object weight = RuleValues.item(parts, 1);
      if (weight == null) {
        return 1;
      }
      if (weight instanceof Double number && isWhole(number, WEIGHT_MAX + 1)) {
        // A weight that is computed from the time is negative before its rollout begins.
        return Math.max(number.longValue(), 0);
      }
    }
    return WEIGHT_MAX + 1;
  }

  private static boolean isWhole(double number, double end) {
    return number == Math.rint(number) && -0x1p63 <= number && number < end;
  }

  private void encode(Object value) {
    if (value instanceof Double number) {
      encodeNumber(number);
    } else if (value instanceof String text) {
      byte[] bytes = text.getBytes(UTF_8);
      encodeHead(TEXT, bytes.length);
      encoded.writeBytes(bytes);
    } else if (value instanceof List<?> items) {
      encodeHead(ARRAY, items.size());
      items.forEach(this::encode);
    } else if (value instanceof Map<?, ?> members) {
      encodeHead(MAP, members.size());
      Comparator<Object> order =
          Comparator.comparing(name -> name.toString().getBytes(UTF_8), KEY_ORDER);
      for (Object name : members.keySet().stream().sorted(order).toList()) {
        encode(name);
        encode(members.get(name));
      }
    } else {
      encoded.write(value == null ? 0xf6 : value.equals(true) ? 0xf5 : 0xf4);
    }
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
      encoded.write(type | (int) argument);
    } else {
      int size = argument < 1L << 8 ? 0 : argument < 1L << 16 ? 1 : argument < 1L << 32 ? 2 : 3;
      write(type | (24 + size), argument, 1 << size);
    }
  }

  private void write(int initialByte, long argument, int bytes) {
    encoded.write(initialByte);
    for (int at = bytes - 1; at >= 0; at--) {
      encoded.write((int) (argument >>> 8 * at));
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

  /** The variant for x86, with the seed 0. */
  private static int murmur3(byte[] bytes) {
    int hash = 0;
    int word = 0;
    for (int at = 0; at < bytes.length; at++) {
      word |= Byte.toUnsignedInt(bytes[at]) << 8 * (at % 4);
      if (at % 4 == 3) {
        hash = Integer.rotateLeft(hash ^ scramble(word), 13) * 5 + 0xe6546b64;
        word = 0;
      }
    }

    hash ^= scramble(word) ^ bytes.length;
    hash = (hash ^ hash >>> 16) * 0x85ebca6b;
    hash = (hash ^ hash >>> 13) * 0xc2b2ae35;
    return hash ^ hash >>> 16;
  }

  private static int scramble(int word) {
    return Integer.rotateLeft(word * 0xcc9e2d51, 15) * 0x1b873593;
  }
}
