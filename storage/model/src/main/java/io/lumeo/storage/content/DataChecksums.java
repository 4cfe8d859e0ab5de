package io.lumeo.storage.content;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.common.text.UnitFormat;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/// Computes the checksums that a scrub compares: SHA-256 in hexadecimal, or [#UNREADABLE].
public final class DataChecksums {
  /// Stands for the checksum of data that the disk cannot read.
  public static final String UNREADABLE = "unreadable";

  /// Stands for the content of blocks that a metadata repair has lost.
  public static final String UNMAPPED = "unmapped";

  /// Stands for any content that does not match the pool's own checksum.
  public static final String MISMATCHING = "mismatching";

  private static final int FINGERPRINT_LENGTH = 16;

  private DataChecksums() {}

  /// The checksum of each sector.
  public static List<String> ofSectors(byte[] data) {
    return IntStream.range(0, data.length / UnitFormat.SECTOR_BYTES)
        .map(sector -> sector * UnitFormat.SECTOR_BYTES)
        .mapToObj(at -> Sha256.hex(Arrays.copyOfRange(data, at, at + UnitFormat.SECTOR_BYTES)))
        .toList();
  }

  /// Reads a device's medium, and returns the checksum of each of the ranges' [#units].
  ///
  /// @throws StorageException if the device as a whole is unusable
  /// @throws InterruptedIOException if the thread is interrupted
  public static List<String> read(BlockDevice device, List<VolumeRange> ranges, int unitBytes)
      throws StorageException, InterruptedIOException {
    return read(device, ranges, unitBytes, _ -> {});
  }

  /// Like [#read(BlockDevice, List, int)], and passes the length of each finished unit to `onRead`.
  ///
  /// @throws StorageException if the device as a whole is unusable
  /// @throws InterruptedIOException if the thread is interrupted
  public static List<String> read(
      BlockDevice device, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException, InterruptedIOException {
    var checksums = new ArrayList<String>();
    try (var reader = new UncachedChecksumReader(device, ranges)) {
      for (var unit : units(ranges, unitBytes)) {
        checksums.add(reader.checksum(unit));
        onRead.accept(unit.lengthBytes());
      }
    } catch (StorageException.Cancelled _) {
      throw new InterruptedIOException("the scrub was interrupted");
    }
    return checksums;
  }

  /// Splits each range into units, of which its last may be shorter.
  public static List<VolumeRange> units(List<VolumeRange> ranges, int unitBytes) {
    var units = new ArrayList<VolumeRange>();
    for (var range : ranges) {
      for (long at = range.offset(); at < range.end(); at += unitBytes) {
        units.add(new VolumeRange(at, Math.min(unitBytes, range.end() - at)));
      }
    }
    return units;
  }

  /// Combines the checksums of consecutive sectors into one that is short enough for a tag.
  public static String fingerprint(List<String> sectors) {
    return sectors.contains(UNREADABLE)
        ? UNREADABLE
        : Sha256.hex(String.join("", sectors)).substring(0, FINGERPRINT_LENGTH);
  }
}
