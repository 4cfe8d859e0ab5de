package io.lumeo.block.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares the library's product with a bitwise reference implementation.
class IsalMatrixMultiplierIT {
  private static final int POLYNOMIAL = 0x11d;
  private static final int ROWS = 2;
  private static final int COLUMNS = 3;

  private final IsalMatrixMultiplier library =
      IsalMatrixMultiplier.load().orElseThrow(() -> new AssertionError("install libisal2"));

  /// Less than a vector, one chunk, and several chunks with a remainder.
  @ParameterizedTest
  @ValueSource(ints = {1, 16_384, 40_001})
  void eachTargetIsALinearCombinationOfTheSources(int lengthBytes) {
    var random = new Random(lengthBytes);
    var matrix = filled(random, 1, ROWS * COLUMNS)[0];
    var sources = filled(random, COLUMNS, lengthBytes);
    var targets = filled(random, ROWS, lengthBytes);

    library.multiply(matrix, segments(sources), segments(targets));

    for (int row = 0; row < ROWS; row++) {
      var expected = new byte[lengthBytes];
      for (int column = 0; column < COLUMNS; column++) {
        for (int at = 0; at < lengthBytes; at++) {
          expected[at] ^= times(matrix[row * COLUMNS + column], sources[column][at]);
        }
      }
      assertThat(targets[row]).isEqualTo(expected);
    }
  }

  @Test
  void aMatrixOfAnotherSizeIsRefused() {
    var sources = segments(new byte[COLUMNS][1]);
    var targets = segments(new byte[ROWS][1]);
    assertThatThrownBy(() -> library.multiply(new byte[5], sources, targets))
        .hasMessage("the matrix has 5 coefficients, expected 2 rows of 3");
  }

  private static byte[][] filled(Random random, int count, int lengthBytes) {
    var arrays = new byte[count][lengthBytes];
    Arrays.stream(arrays).forEach(random::nextBytes);
    return arrays;
  }

  private static List<MemorySegment> segments(byte[][] arrays) {
    return Arrays.stream(arrays).map(MemorySegment::ofArray).toList();
  }

  private static byte times(byte a, byte b) {
    int product = 0;
    for (int bit = 7; bit >= 0; bit--) {
      product = (product << 1) ^ (product >= 0x80 ? POLYNOMIAL : 0);
      product ^= ((b >> bit) & 1) * Byte.toUnsignedInt(a);
    }
    return (byte) product;
  }
}
