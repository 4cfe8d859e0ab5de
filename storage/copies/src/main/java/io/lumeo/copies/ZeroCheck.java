package io.lumeo.copies;

import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.RunDigest;
import io.lumeo.storage.content.VolumeParts;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// Checks the ranges of a copy for which its source has no data.
public final class ZeroCheck {
  private ZeroCheck() {}

  /// Whether these ranges of a volume contain only zeroes.
  ///
  /// @param ranges sector-aligned and in ascending order
  /// @throws StorageFailure if the volume cannot be read
  public static boolean readsAsZeroes(StorageSystem system, String volume, List<Extent> ranges)
      throws StorageFailure {
    for (var batch : Transfer.batches(ranges)) {
      try (var parts = system.open(volume, batch, false)) {
        var zeroes = ByteBuffer.allocate(VolumeParts.MOST_BYTES);
        var expected = new RunDigest();
        for (long left = parts.sizeBytes(); left > 0; left -= zeroes.limit()) {
          expected.add(zeroes.limit((int) Math.min(left, zeroes.capacity())));
        }
        if (!Arrays.equals(expected.end(), parts.digest())) {
          return false;
        }
      }
    }
    return true;
  }
}
