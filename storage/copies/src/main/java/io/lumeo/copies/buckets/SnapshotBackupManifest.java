package io.lumeo.copies.buckets;

import io.lumeo.common.text.UnitFormat;
import java.time.Instant;
import java.util.regex.Pattern;

/// The manifest of a snapshot backup. It is written last: a backup exists once its manifest does.
///
/// @param format the format version; [#FORMAT]
/// @param volume the name of the snapshot's volume
/// @param snapshot the name of the snapshot
/// @param takenAt the snapshot's creation time
/// @param sizeBytes the snapshot's size, a multiple of 512
/// @param sectorBytes the sector size that its content was written for
/// @param dataBytes the total size of its chunks
/// @param chunks the number of index entries
/// @param index the SHA-256 of the index, in hexadecimal
public record SnapshotBackupManifest(
    int format,
    String volume,
    String volumeUuid,
    String snapshot,
    String snapshotUuid,
    Instant takenAt,
    long sizeBytes,
    int sectorBytes,
    long dataBytes,
    int chunks,
    String index) {
  static final int FORMAT = 1;
  static final int MAX_BYTES = 4096;

  private static final int MAX_NAME_LENGTH = 127;
  private static final Pattern NAME = Pattern.compile("[\\w+.][\\w+.-]{0,126}");
  private static final Pattern UUID = Pattern.compile("\\w[\\w+.:/-]{0,127}");

  /// Rejects values that are unsafe for a terminal, a tag or a calculation.
  ///
  /// @throws IllegalArgumentException if a value is invalid
  public SnapshotBackupManifest {
    require(
        format == FORMAT,
        "its format is %d, but this version of Lumeo reads %d".formatted(format, FORMAT));
    require(
        NAME.matcher(volume).matches() && NAME.matcher(snapshot).matches(), "a name is not valid");
    require(
        UUID.matcher(volumeUuid).matches() && UUID.matcher(snapshotUuid).matches(),
        "a uuid is not valid");
    require(
        sizeBytes > 0 && sizeBytes <= 1L << 62 && sizeBytes % UnitFormat.SECTOR_BYTES == 0,
        "its size is not valid");
    require(
        sectorBytes >= UnitFormat.SECTOR_BYTES && Integer.bitCount(sectorBytes) == 1,
        "its sector size is not valid");
    require(
        dataBytes >= 0 && dataBytes <= sizeBytes, "its amount of data exceeds the snapshot's size");
    require(chunks >= 0 && chunks <= ChunkIndexCodec.MAX_CHUNKS, "it has too many chunks");
    require(BackupRepository.CHECKSUM.matcher(index).matches(), "its index checksum is not valid");
  }

  /// The display name of the backup: `photos@monday`.
  public String name() {
    return volume + "@" + snapshot;
  }

  /// Replaces invalid characters and truncates the name to fit a manifest.
  static String sanitizeName(String name) {
    var safe = name.replaceAll("^-|^$|[^\\w+.-]", "_");
    return safe.substring(0, Math.min(safe.length(), MAX_NAME_LENGTH));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
