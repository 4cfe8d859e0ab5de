package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// Checks the ranges of a copy for which its source has no data.
public final class ZeroRangeVerifier {
  private ZeroRangeVerifier() {}

  /// Whether these ranges of a volume contain only zeroes.
  ///
  /// @param ranges sector-aligned and in ascending order
  public static boolean readsAsZeroes(StorageSystem system, String volume, List<VolumeRange> ranges)
      throws StorageException {
    for (var batch : VolumeRange.batches(ranges)) {
      try (var parts = system.data().open(volume, batch, false)) {
        var zeroes = ByteBuffer.allocate(VolumeRangeChannel.MAX_IO_BYTES);
        var expected = new PaddedDigest();
        for (long left = parts.sizeBytes(); left > 0; left -= zeroes.limit()) {
          expected.update(zeroes.limit((int) Math.min(left, zeroes.capacity())));
        }
        if (!Arrays.equals(expected.finish(), parts.digest())) {
          return false;
        }
      }
    }
    return true;
  }
}
