package io.lumeo.certificates;

import java.math.BigInteger;
import java.security.SecureRandom;

/// A serial number: random bits, below the number of times that its subject had been revoked.
public final class CertificateSerial {
  private static final int RANDOM_BITS = 127;

  private CertificateSerial() {}

  public static BigInteger create(int revocations) {
    return BigInteger.valueOf(revocations)
        .shiftLeft(RANDOM_BITS)
        .or(new BigInteger(RANDOM_BITS, new SecureRandom()).setBit(RANDOM_BITS - 1));
  }

  public static int revocationsOf(BigInteger serial) {
    return serial.shiftRight(RANDOM_BITS).intValue();
  }
}
