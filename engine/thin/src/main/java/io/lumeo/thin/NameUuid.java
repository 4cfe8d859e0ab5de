package io.lumeo.thin;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Makes the uuid of a name exactly as [java.util.UUID#nameUUIDFromBytes] does: version 3, by MD5
/// (RFC 1321).
///
/// The JDK starts its security providers for the first and searches them for each, which was a
/// tenth of the cost of listing a large pool. Nothing here has to resist an attacker.
final class NameUuid {
  private static final int BLOCK_WORDS = 16;
  private static final byte[] HEX_DIGITS = "0123456789abcdef".getBytes(StandardCharsets.ISO_8859_1);

  /// Four for each round.
  private static final int[] ROTATIONS = {
    7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21
  };

  /// One for each step.
  private static final int[] SINES = new int[64];

  static {
    for (int step = 0; step < SINES.length; step++) {
      SINES[step] = (int) (long) (Math.abs(StrictMath.sin(step + 1.0)) * 0x1p32);
    }
  }

  private NameUuid() {}

  /// That of the name in UTF-8, as [java.util.UUID#toString] writes it.
  static String of(String name) {
    var words = padded(name.getBytes(StandardCharsets.UTF_8));
    int[] state = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
    for (int block = 0; block < words.length; block += BLOCK_WORDS) {
      compress(state, words, block);
    }
    state[1] = (state[1] & 0xff0f_ffff) | 0x0030_0000; // the version, in byte 6
    state[2] = (state[2] & 0xffff_ff3f) | 0x0000_0080; // the variant, in byte 8
    return text(state);
  }

  /// Whole blocks of little-endian words: the message, a one bit, zeroes, and its length in bits.
  private static int[] padded(byte[] message) {
    var bytes = Arrays.copyOf(message, message.length + 1);
    bytes[message.length] = (byte) 0x80;
    var words = new int[((message.length + Long.BYTES) / (4 * BLOCK_WORDS) + 1) * BLOCK_WORDS];
    for (int i = 0; i < bytes.length; i++) {
      words[i >> 2] |= (bytes[i] & 0xff) << (8 * (i & 3));
    }
    words[words.length - 2] = message.length << 3;
    words[words.length - 1] = message.length >>> 29;
    return words;
  }

  private static void compress(int[] state, int[] words, int block) {
    int a = state[0];
    int b = state[1];
    int c = state[2];
    int d = state[3];
    for (int step = 0; step < SINES.length; step++) {
      int round = step >> 4;
      int sum =
          switch (round) {
            case 0 -> ((b & c) | (~b & d)) + words[block + step];
            case 1 -> ((d & b) | (~d & c)) + words[block + ((5 * step + 1) & 15)];
            case 2 -> (b ^ c ^ d) + words[block + ((3 * step + 5) & 15)];
            default -> (c ^ (b | ~d)) + words[block + ((7 * step) & 15)];
          };
      int next = b + Integer.rotateLeft(a + sum + SINES[step], ROTATIONS[4 * round + (step & 3)]);
      a = d;
      d = c;
      c = b;
      b = next;
    }
    state[0] += a;
    state[1] += b;
    state[2] += c;
    state[3] += d;
  }

  private static String text(int[] state) {
    var text = new byte[36];
    for (int i = 0, end = 0; i < 16; i++) {
      if (i == 4 || i == 6 || i == 8 || i == 10) {
        text[end++] = '-';
      }
      int octet = state[i >> 2] >> (8 * (i & 3));
      text[end++] = HEX_DIGITS[(octet >> 4) & 0xf];
      text[end++] = HEX_DIGITS[octet & 0xf];
    }
    return new String(text, StandardCharsets.ISO_8859_1);
  }
}
