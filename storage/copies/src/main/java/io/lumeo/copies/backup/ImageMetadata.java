package io.lumeo.copies.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The content of `lumeo.json`, the second file of a backup.
///
/// @param format the version of this layout; [#FORMAT]
/// @param sectorBytes the sector size that the content was written for
/// @param unmodifiedBytes the total length of the snapshot's unmodified ranges, if they covered all
///   its data; otherwise null. While that total stays the same, the snapshot equals the backup
/// @param luksHeaderBytes null unless the volume is encrypted by its clients
/// @param lost the ranges of a salvaged backup that have zeroes or wrong data, ascending and
///   disjoint; null if there are none, or they are unknown
record ImageMetadata(
    int format,
    long sizeBytes,
    int blobBytes,
    int sectorBytes,
    @Nullable Long unmodifiedBytes,
    @JsonInclude(NON_NULL) @Nullable Integer luksHeaderBytes,
    @JsonInclude(NON_NULL) @Nullable List<VolumeRange> lost) {
  static final String FILE = "lumeo.json";
  static final int FORMAT = 1;

  /// The file is one blob. More ranges than this count as unknown.
  static final int MAX_LOST_RANGES = 100_000;

  ImageMetadata {
    if (format != FORMAT) {
      throw new IllegalArgumentException(
          "its format is %d, but this version of Lumeo reads %d".formatted(format, FORMAT));
    }
    if (sizeBytes <= 0
        || sizeBytes > ImageLayout.MAX_SIZE_BYTES
        || !isBlockSize(blobBytes)
        || !isBlockSize(sectorBytes)) {
      throw new IllegalArgumentException("a size is out of range");
    }
  }

  ImageLayout layout() {
    return new ImageLayout(sizeBytes, blobBytes);
  }

  private static boolean isBlockSize(int bytes) {
    return Integer.bitCount(bytes) == 1
        && bytes >= UnitFormat.SECTOR_BYTES
        && bytes <= ImageLayout.MAX_BLOB_BYTES;
  }
}
