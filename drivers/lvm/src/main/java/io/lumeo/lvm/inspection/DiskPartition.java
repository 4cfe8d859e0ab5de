package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.lvm.HostCommandRunner;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An entry of a partition table.
///
/// @param type a GUID in a GPT, a number such as `0x83` in an MBR
record DiskPartition(int number, long offsetBytes, long sizeBytes, String type) {
  private static final Pattern LINE =
      Pattern.compile("(\\d{1,9}) (\\d{1,16}) ([1-9]\\d{0,15}) ?(.*)");

  /// Extended partitions only contain other partitions, which are listed too.
  private static final Set<String> EXTENDED = Set.of("0x5", "0xf", "0x85");

  private static final Set<String> EFI_SYSTEM =
      Set.of("0xef", "c12a7328-f81f-11d2-ba4b-00a0c93ec93b");

  /// Reads the table of a device; empty if it cannot be read. The kernel is not told of the
  /// partitions, or the host would activate a guest's volume groups and arrays.
  static List<DiskPartition> readAll(HostCommandRunner host, String device)
      throws StorageException {
    var list =
        HostCommand.of(
            "partx", "--raw", "--noheadings", "--output", "NR,START,SECTORS,TYPE", "-", device);
    return host.run(list)
        .stdout()
        .lines()
        .map(LINE::matcher)
        .filter(Matcher::matches)
        .map(line ->
            new DiskPartition(
                Integer.parseInt(line.group(1)),
                Long.parseLong(line.group(2)) * UnitFormat.SECTOR_BYTES,
                Long.parseLong(line.group(3)) * UnitFormat.SECTOR_BYTES,
                line.group(4)))
        .filter(partition -> !EXTENDED.contains(partition.type()))
        .toList();
  }

  boolean isEfiSystem() {
    return EFI_SYSTEM.contains(type);
  }
}
