package io.lumeo.cluster.erasure;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;

/// The matrix product over GF(2^8) in plain Java, eight bytes to a `long`.
///
/// Tables of products would cost a look-up for each byte. Horner's rule needs none: from the
/// highest bit of the coefficients to the lowest, double the sum and add the sources whose
/// coefficient has that bit. Both steps are loops of shifts and XOR, which the JIT compiler turns
/// into vector instructions as long as they stay this short.
final class WordEngine {
  /// The pieces of six sources and their sum fit the processor's first cache.
  private static final int PIECE_WORDS = 512;

  private static final int PIECE_BYTES = PIECE_WORDS * Long.BYTES;
  private static final long LOW_BITS = 0x0101_0101_0101_0101L;
  private static final long HIGH_BITS = LOW_BITS << 7;
  private static final long REDUCTIONS = LOW_BITS * GaloisField.REDUCTION;
  private static final long[] ZEROES = new long[PIECE_WORDS];

  private WordEngine() {}

  static void multiply(byte[] matrix, List<MemorySegment> sources, List<MemorySegment> targets) {
    var pieces = new long[sources.size()][PIECE_WORDS];
    var sum = new long[PIECE_WORDS];
    long lengthBytes = targets.getFirst().byteSize();
    for (long at = 0; at < lengthBytes; at += PIECE_BYTES) {
      long bytes = Math.min(PIECE_BYTES, lengthBytes - at);
      for (int column = 0; column < pieces.length; column++) {
        MemorySegment.copy(
            sources.get(column), at, MemorySegment.ofArray(pieces[column]), 0, bytes);
      }
      for (int row = 0; row < targets.size(); row++) {
        combine(matrix, row * pieces.length, pieces, sum);
        MemorySegment.copy(MemorySegment.ofArray(sum), 0, targets.get(row), at, bytes);
      }
    }
  }

  /// Adds the pieces two at a time, which halves the passes over the sum.
  private static void combine(byte[] matrix, int first, long[][] pieces, long[] sum) {
    var terms = new long[pieces.length + 2][];
    for (int bit = Byte.SIZE - 1; bit >= 0; bit--) {
      Arrays.fill(terms, ZEROES);
      int count = 0;
      for (int column = 0; column < pieces.length; column++) {
        if ((matrix[first + column] >> bit & 1) != 0) {
          terms[count++] = pieces[column];
        }
      }
      if (bit == Byte.SIZE - 1) {
        begin(sum, terms[0], terms[1]);
      } else {
        doubleAndAdd(sum, terms[0], terms[1]);
      }
      for (int next = 2; next < count; next += 2) {
        add(sum, terms[next], terms[next + 1]);
      }
    }
  }

  private static void begin(long[] sum, long[] a, long[] b) {
    for (int i = 0; i < sum.length; i++) {
      sum[i] = a[i] ^ b[i];
    }
  }

  private static void doubleAndAdd(long[] sum, long[] a, long[] b) {
    for (int i = 0; i < sum.length; i++) {
      long high = sum[i] & HIGH_BITS;
      sum[i] = ((sum[i] ^ high) << 1) ^ ((high - (high >>> 7)) & REDUCTIONS) ^ a[i] ^ b[i];
    }
  }

  private static void add(long[] sum, long[] a, long[] b) {
    for (int i = 0; i < sum.length; i++) {
      sum[i] ^= a[i] ^ b[i];
    }
  }
}
