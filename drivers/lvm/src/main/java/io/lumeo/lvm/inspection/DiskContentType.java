package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.filesystem.MountSandbox;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.BlkidResult;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The content type of a device or partition.
///
/// @param partition null for the whole device
/// @param type as `blkid` calls it; empty if it recognizes nothing
/// @param writable whether the device may be written to
public record DiskContentType(
    String device, @Nullable DiskPartition partition, String type, boolean writable) {
  /// The `blkid` type of a GPT whose two copies are both unreadable.
  private static final String PROTECTIVE_MBR = "PMBR";

  /// Returns one entry per partition, or a single entry for an unpartitioned device.
  public static List<DiskContentType> of(
      HostCommandRunner host, String device, BlkidResult whole, boolean writable)
      throws StorageException {
    if (!whole.usage().equals("partitiontable") || whole.type().equals(PROTECTIVE_MBR)) {
      return List.of(new DiskContentType(device, null, whole.type(), writable));
    }
    var all = new ArrayList<DiskContentType>();
    for (var partition : DiskPartition.readAll(host, device)) {
      var probe =
          BlkidResult.probeRange(host, device, partition.offsetBytes(), partition.sizeBytes());
      all.add(new DiskContentType(device, partition, probe.type(), writable));
    }
    return all.isEmpty()
        ? List.of(
            new DiskContentType(device, null, "an empty or unreadable partition table", writable))
        : all;
  }

  boolean isProtectiveMbrOnly() {
    return type.equals(PROTECTIVE_MBR);
  }

  boolean isExt() {
    return FileSystemCommands.isExt(type);
  }

  boolean isXfs() {
    return type.equals("xfs");
  }

  /// Whether Lumeo can inspect it.
  boolean isSupported() {
    return isExt() || isXfs();
  }

  /// Whether a file that is found nowhere else may be here. Nearly every disk has swap space or an
  /// EFI partition: if they counted, no file would ever be missed.
  boolean mayHoldFiles() {
    return !type.isEmpty()
        && !type.equals("swap")
        && (partition == null || !partition.isEfiSystem());
  }

  String unsupportedReason() {
    return "it contains %s, which Lumeo cannot inspect".formatted(HumanFormat.sanitize(type));
  }

  /// The device path for a program run by [#command].
  String path() {
    return partition == null ? device : MountSandbox.RANGE;
  }

  HostCommand command(List<String> program) {
    return HostCommand.of(
        partition == null
            ? program
            : MountSandbox.onRange(
                device, partition.offsetBytes(), partition.sizeBytes(), writable, program));
  }

  /// Prefixes a message with the partition number, if any.
  String label(String text) {
    return partition == null ? text : "partition %d: %s".formatted(partition.number(), text);
  }
}
