package io.lumeo.cluster.erasure;

/// Arithmetic in GF(2^8), modulo x^8 + x^4 + x^3 + x^2 + 1 as in ISA-L and Linux's RAID 6. Elements
/// are 0 to 255, and their sum is XOR.
final class GaloisField {
  /// The value of x^8.
  static final int REDUCTION = 0x1d;

  private static final int ORDER = 255;
  private static final int[] POWERS = new int[ORDER];
  private static final int[] LOGARITHMS = new int[ORDER + 1];

  static {
    int power = 1;
    for (int exponent = 0; exponent < ORDER; exponent++) {
      POWERS[exponent] = power;
      LOGARITHMS[power] = exponent;
      power = ((power << 1) & 0xff) ^ (power < 0x80 ? 0 : REDUCTION);
    }
  }

  private GaloisField() {}

  static int multiply(int a, int b) {
    return a == 0 || b == 0 ? 0 : POWERS[(LOGARITHMS[a] + LOGARITHMS[b]) % ORDER];
  }

  /// The inverse of a nonzero element.
  static int inverse(int a) {
    return POWERS[(ORDER - LOGARITHMS[a]) % ORDER];
  }

  /// Inverts a nonsingular matrix by Gauss-Jordan elimination, overwriting the argument.
  static int[][] invert(int[][] matrix) {
    int size = matrix.length;
    var inverse = new int[size][size];
    for (int row = 0; row < size; row++) {
      inverse[row][row] = 1;
    }
    for (int column = 0; column < size; column++) {
      for (int below = column + 1; matrix[column][column] == 0; below++) {
        add(matrix[column], 1, matrix[below]);
        add(inverse[column], 1, inverse[below]);
      }
      int scale = inverse(matrix[column][column]);
      for (int at = 0; at < size; at++) {
        matrix[column][at] = multiply(scale, matrix[column][at]);
        inverse[column][at] = multiply(scale, inverse[column][at]);
      }
      for (int row = 0; row < size; row++) {
        if (row != column) {
          int factor = matrix[row][column];
          add(matrix[row], factor, matrix[column]);
          add(inverse[row], factor, inverse[column]);
        }
      }
    }
    return inverse;
  }

  /// Adds a multiple of `row` to `target`.
  static void add(int[] target, int factor, int[] row) {
    for (int at = 0; at < target.length; at++) {
      target[at] ^= multiply(factor, row[at]);
    }
  }
}
