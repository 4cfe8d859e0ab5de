package io.lumeo.copies.restic;

import java.util.random.RandomGenerator;

/// Generates the irreducible polynomial over GF(2) that a repository's configuration must have.
/// Only restic uses it, to split the files of its own backups.
final class ChunkerPolynomial {
  private static final int DEGREE = 53;
  private static final long X = 2;

  private ChunkerPolynomial() {}

  static long random(RandomGenerator random) {
    while (true) {
      long candidate = 1L << DEGREE | random.nextLong(1L << DEGREE);
      if (isIrreducible(candidate)) {
        return candidate;
      }
    }
  }

  /// Rabin's test. As the degree is prime, the polynomial must have no root and divide x^(2^53) -
  /// x.
  static boolean isIrreducible(long polynomial) {
    long power = X;
    for (int i = 0; i < DEGREE; i++) {
      power = square(power, polynomial);
    }
    return power == X && polynomial % 2 == 1 && Long.bitCount(polynomial) % 2 == 1;
  }

  private static long square(long value, long modulus) {
    long product = 0;
    for (int bit = DEGREE - 1; bit >= 0; bit--) {
      product <<= 1;
      product ^= (product >>> DEGREE) * modulus ^ (value >>> bit & 1) * value;
    }
    return product;
  }
}
