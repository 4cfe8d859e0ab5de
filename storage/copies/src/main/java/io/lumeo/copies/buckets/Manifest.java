package io.lumeo.copies.buckets;

import io.lumeo.common.text.Units;
import java.time.Instant;
import java.util.regex.Pattern;

/// Describes one copy in a bucket. It is written last: a copy exists when its manifest does.
///
/// @param format the version of the format; [#FORMAT]
/// @param volume the name of the volume that the snapshot was taken of
/// @param snapshot the name of the snapshot
/// @param takenAt when the snapshot was taken
/// @param sizeBytes of the snapshot, in whole sectors
/// @param sectorBytes the sector size that its content was written for
/// @param dataBytes what its chunks hold together
/// @param chunks how many entries the index has
/// @param index the SHA-256 of the index, in hexadecimal
public record Manifest(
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

  private static final int LONGEST_NAME = 127;
  private static final Pattern NAME = Pattern.compile("[\\w+.][\\w+.-]{0,126}");
  private static final Pattern UUID = Pattern.compile("\\w[\\w+.:/-]{0,127}");

  /// Refuses what must not reach a terminal, a tag or a calculation.
  public Manifest {
    require(
        format == FORMAT, "its format is %d, and this Lumeo reads %d".formatted(format, FORMAT));
    require(
        NAME.matcher(volume).matches() && NAME.matcher(snapshot).matches(), "a name is not valid");
    require(
        UUID.matcher(volumeUuid).matches() && UUID.matcher(snapshotUuid).matches(),
        "a uuid is not valid");
    require(
        sizeBytes > 0 && sizeBytes <= 1L << 62 && sizeBytes % Units.SECTOR_BYTES == 0,
        "its size is not valid");
    require(
        sectorBytes >= Units.SECTOR_BYTES && Integer.bitCount(sectorBytes) == 1,
        "its size is not valid");
    require(dataBytes >= 0 && dataBytes <= sizeBytes, "it holds more than its size");
    require(chunks >= 0 && chunks <= ChunkIndex.MAX_CHUNKS, "it has too many chunks");
    require(Bucket.SUM.matcher(index).matches(), "its index has no sum");
  }

  /// What people call the copy: `photos@monday`.
  public String name() {
    return volume + "@" + snapshot;
  }

  /// The name, or a similar one that a manifest can hold.
  static String safe(String name) {
    var safe = name.replaceAll("^-|^$|[^\\w+.-]", "_");
    return safe.substring(0, Math.min(safe.length(), LONGEST_NAME));
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
