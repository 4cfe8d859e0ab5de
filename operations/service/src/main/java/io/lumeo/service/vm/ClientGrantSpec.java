package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// A request to grant a volume to an NBD client, or to renew the client's certificate.
///
/// @param readOnly ignored by a renewal, which changes no access
/// @param validFor the lifetime of a certificate that Lumeo issues; null for a year
/// @param certificate the client's current certificate in PEM format, or null
public record ClientGrantSpec(
    String client,
    boolean readOnly,
    boolean renew,
    @Nullable Duration validFor,
    @Nullable String certificate) {
  private static final Duration YEAR = Duration.ofDays(365);

  Duration lifetime() throws StorageException {
    if (validFor != null
        && (validFor.toSeconds() < 1 || validFor.compareTo(YEAR.multipliedBy(30)) > 0)) {
      throw new StorageException.InvalidArgument(
          "invalid lifetime of a certificate; specify 1 second to 30 years");
    }
    return validFor == null ? YEAR : validFor;
  }
}
