package io.lumeo.s3.checksum;

import java.math.BigInteger;

/// Combines the CRCs of two byte strings into the CRC of their concatenation: the first is
/// multiplied by x to the power of the second's length in bits, and the second is added.
///
/// @param reflected the generator, with x⁰ in bit `bits - 1`
record CrcPolynomial(long reflected, int bits) {
  /// Arguments and result are big-endian.
  byte[] combine(byte[] first, byte[] second, long secondLengthBytes) {
    long shifted = new BigInteger(1, first).longValue();
    long power = 1L << (bits - 1 - Byte.SIZE); // x⁸, for one byte
    for (long rest = secondLengthBytes; rest != 0; rest >>>= 1) {
      if ((rest & 1) != 0) {
        shifted = multiply(shifted, power);
      }
      power = multiply(power, power);
    }
    var joined = second.clone();
    for (int at = joined.length - 1; at >= 0; at--) {
      joined[at] ^= (byte) shifted;
      shifted >>>= Byte.SIZE;
    }
    return joined;
  }

  private long multiply(long left, long right) {
    long product = 0;
    long term = right;
    for (int bit = bits - 1; bit >= 0; bit--) {
      product ^= ((left >>> bit) & 1) * term;
      term = (term >>> 1) ^ ((term & 1) * reflected);
    }
    return product;
  }
}
