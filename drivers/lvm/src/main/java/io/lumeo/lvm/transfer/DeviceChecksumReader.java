package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// Computes checksums through an [ExtentMappingDevice]. That device is new, so none of its data is
/// in the page cache.
public final class DeviceChecksumReader {
  /// What `dd` prints for `EIO`, which is how a buffered read reports every medium error.
  private static final String READ_ERROR = "Input/output error";

  private DeviceChecksumReader() {}

  /// Returns a checksum for each unit, and continues after read errors.
  ///
  /// @param units together, the ranges of the channel
  /// @throws StorageException if a read fails for another reason than the medium
  public static List<String> read(VolumeRangeChannel channel, List<VolumeRange> units)
      throws StorageException {
    var checksums = new ArrayList<String>();
    long position = 0;
    boolean hasFailed = false;
    for (var unit : units) {
      var checksum = checksum(channel, position, position + unit.lengthBytes());
      if (checksum.equals(DataChecksums.UNREADABLE) && !hasFailed) {
        // The first error may belong to a later unit that was read ahead.
        hasFailed = true;
        checksum = checksum(channel, position, position + unit.lengthBytes());
      }
      checksums.add(checksum);
      position += unit.lengthBytes();
    }
    return checksums;
  }

  private static String checksum(VolumeRangeChannel channel, long begin, long end)
      throws StorageException {
    var digest = Sha256.newDigest();
    try {
      for (long at = begin; at < end; at += VolumeRangeChannel.MAX_IO_BYTES) {
        digest.update(channel.read(at, (int) Math.min(VolumeRangeChannel.MAX_IO_BYTES, end - at)));
      }
    } catch (StorageException.CommandFailed failure) {
      if (!failure.getMessage().contains(READ_ERROR)) {
        throw failure;
      }
      return DataChecksums.UNREADABLE;
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
