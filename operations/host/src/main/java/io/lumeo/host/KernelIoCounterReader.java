package io.lumeo.host;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.common.text.UnitFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads the I/O counters of a block device of this host. The format is in the kernel's
/// Documentation/block/stat.rst.
///
/// @param directory has a subdirectory for each device
record KernelIoCounterReader(Path directory) {
  static final KernelIoCounterReader SYSTEM =
      new KernelIoCounterReader(Path.of("/sys/class/block"));

  /// The counters of a device such as `/dev/nbd0`; empty if it no longer exists.
  Optional<IoCounters> read(String device) throws IOException {
    try {
      var line = Files.readString(directory.resolve(Path.of(device).getFileName()).resolve("stat"));
      long[] fields =
          Stream.of(line.strip().split("\\s+", -1)).mapToLong(Long::parseUnsignedLong).toArray();
      return Optional.of(IoCounters.of(operation(fields, 0), operation(fields, 4), fields[8] > 0));
    } catch (NoSuchFileException _) {
      return Optional.empty(); // it was detached
    }
  }

  private static OperationCounters operation(long[] fields, int first) {
    return new OperationCounters(
        fields[first],
        fields[first + 2] * UnitFormat.SECTOR_BYTES,
        fields[first + 3] * 1000,
        List.of());
  }
}
