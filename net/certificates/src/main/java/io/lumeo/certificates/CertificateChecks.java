package io.lumeo.certificates;

import io.lumeo.block.StorageException;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// The checks that every issuer and user of certificates makes.
public final class CertificateChecks {
  /// Lumeo did not exist before, so an earlier time comes from a clock that was never set.
  private static final Instant EARLIEST_TIME = Instant.parse("2025-01-01T00:00:00Z");

  private CertificateChecks() {}

  /// Rejects a clock that was reset. It would accept every expired certificate, and issue expired
  /// ones.
  public static void requireClockSet(Instant now) throws StorageException.Refused {
    if (now.isBefore(EARLIEST_TIME)) {
      throw new StorageException.Refused(
          "cannot use certificates while this machine's clock shows %s; set the date"
              .formatted(now.truncatedTo(ChronoUnit.DAYS)));
    }
  }

  /// Returns `key` if it is that of `certificate`. A flipped bit in a key shows in no other way.
  public static PrivateKey requireMatchingKey(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    var signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(key);
    var signed = signature.sign();
    signature.initVerify(certificate.getPublicKey());
    if (!signature.verify(signed)) {
      throw new KeyException("the key does not match the certificate");
    }
    return key;
  }
}
