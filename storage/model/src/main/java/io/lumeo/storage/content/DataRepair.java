package io.lumeo.storage.content;

import io.lumeo.common.text.UnitFormat;
import java.util.Base64;

/// A request to replace damaged sectors, on condition that they still have the damaged content.
///
/// @param damaged the [fingerprint][DataChecksums#fingerprint] of that content, or
///   [DataChecksums#UNMAPPED] to refill whole data blocks, or [DataChecksums#MISMATCHING] for a
///   [#candidate]
/// @param base64 the good data, which must otherwise not cross a multiple of
///   [MappedRange#UNIT_BYTES]
/// @param evenIfWritten whether to repair a block that the volume has written since its last
///   snapshot
public record DataRepair(long offset, String damaged, String base64, boolean evenIfWritten) {
  public DataRepair {
    int lengthBytes = Base64.getDecoder().decode(base64).length;
    if (lengthBytes == 0 || lengthBytes % UnitFormat.SECTOR_BYTES != 0) {
      throw new IllegalArgumentException("a repair must consist of whole sectors");
    }
  }

  /// Offers data to a pool with checksums, which takes only the damaged pages that it matches.
  ///
  /// @param offset a multiple of 4 KiB
  public static DataRepair candidate(long offset, byte[] data) {
    return new DataRepair(
        offset, DataChecksums.MISMATCHING, Base64.getEncoder().encodeToString(data), false);
  }

  /// The good data.
  public byte[] data() {
    return Base64.getDecoder().decode(base64);
  }
}
