package io.lumeo.cluster.erasure;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The matrix product over GF(2^8) in plain Java, eight bytes to a `long`.
///
/// Tables of products would cost a look-up for each byte. Horner's rule needs none: from the
/// highest bit of the coefficients to the lowest, double the sum and add the sources whose
/// coefficient has that bit. Both steps are loops of shifts and XOR, which the JIT compiler turns
/// into vector instructions as long as they stay this short.
final class JavaErasureEngine {
  /// The pieces of six sources and their sum fit the processor's first cache. With the two words of
  /// its header an array is a whole number of cache lines, so those that are allocated together are
  /// aligned alike, and no vector that a loop reads lies across two lines.
  private static final int PIECE_LONGS = 510;

  private static final int PIECE_BYTES = PIECE_LONGS * Long.BYTES;
  private static final long LOW_BITS = 0x0101_0101_0101_0101L;
  private static final long HIGH_BITS = LOW_BITS << 7;
  private static final long REDUCTIONS = LOW_BITS * GaloisField.REDUCTION;

  private JavaErasureEngine() {}

  static void multiply(byte[] matrix, List<MemorySegment> sources, List<MemorySegment> targets) {
    var pieces = new long[sources.size()][PIECE_LONGS];
    var zeroes = new long[PIECE_LONGS];
    var accumulator = new long[PIECE_LONGS];
    var rows = new long[targets.size()][][][];
    Arrays.setAll(rows, row -> terms(matrix, row, pieces, zeroes));
    long lengthBytes = targets.getFirst().byteSize();
    for (long at = 0; at < lengthBytes; at += PIECE_BYTES) {
      long bytes = Math.min(PIECE_BYTES, lengthBytes - at);
      for (int column = 0; column < pieces.length; column++) {
        MemorySegment.copy(
            sources.get(column), at, MemorySegment.ofArray(pieces[column]), 0, bytes);
      }
      for (int row = 0; row < targets.size(); row++) {
        combine(rows[row], accumulator);
        MemorySegment.copy(MemorySegment.ofArray(accumulator), 0, targets.get(row), at, bytes);
      }
    }
  }

  /// For each bit of a row's coefficients, from the highest, the pieces that have it. Zeroes fill
  /// them up to what the loops take: an even number, and at first at least four.
  private static long[][][] terms(byte[] matrix, int row, long[][] pieces, long[] zeroes) {
    var terms = new long[Byte.SIZE][][];
    for (int step = 0; step < Byte.SIZE; step++) {
      var chosen = new ArrayList<long[]>();
      for (int column = 0; column < pieces.length; column++) {
        if ((matrix[row * pieces.length + column] & (0x80 >> step)) != 0) {
          chosen.add(pieces[column]);
        }
      }
      while (chosen.size() < (step == 0 ? 4 : 2) || chosen.size() % 2 != 0) {
        chosen.add(zeroes);
      }
      terms[step] = chosen.toArray(long[][]::new);
    }
    return terms;
  }

  /// Adds up to four pieces at a time: it is the passes over the sum that cost.
  private static void combine(long[][][] steps, long[] accumulator) {
    for (int step = 0; step < steps.length; step++) {
      var terms = steps[step];
      if (step == 0) {
        begin(accumulator, terms[0], terms[1], terms[2], terms[3]);
      } else if (terms.length == 2) {
        doubleAndAdd(accumulator, terms[0], terms[1]);
      } else {
        doubleAndAdd(accumulator, terms[0], terms[1], terms[2], terms[3]);
      }
      for (int next = 4; next < terms.length; next += 2) {
        add(accumulator, terms[next], terms[next + 1]);
      }
    }
  }

  private static void begin(long[] accumulator, long[] a, long[] b, long[] c, long[] d) {
    for (int i = 0; i < PIECE_LONGS; i++) {
      accumulator[i] = a[i] ^ b[i] ^ c[i] ^ d[i];
    }
  }

  private static void doubleAndAdd(long[] accumulator, long[] a, long[] b) {
    for (int i = 0; i < PIECE_LONGS; i++) {
      accumulator[i] = doubled(accumulator[i]) ^ a[i] ^ b[i];
    }
  }

  private static void doubleAndAdd(long[] accumulator, long[] a, long[] b, long[] c, long[] d) {
    for (int i = 0; i < PIECE_LONGS; i++) {
      accumulator[i] = doubled(accumulator[i]) ^ a[i] ^ b[i] ^ c[i] ^ d[i];
    }
  }

  private static void add(long[] accumulator, long[] a, long[] b) {
    for (int i = 0; i < PIECE_LONGS; i++) {
      accumulator[i] ^= a[i] ^ b[i];
    }
  }

  /// Each of eight bytes times x.
  private static long doubled(long word) {
    long high = word & HIGH_BITS;
    return ((word ^ high) << 1) ^ ((high - (high >>> 7)) & REDUCTIONS);
  }
}
