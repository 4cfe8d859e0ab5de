package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.report.LogicalVolumeRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Finds the file systems that reach a volume through other devices: LUKS, partitions, nested LVM,
/// MD or loop devices. For a snapshot, LVM freezes only one that is directly on the volume.
public record LayeredMountFinder(HostCommandRunner host) {
  private record Device(String path, String number, boolean mounted) {}

  /// Returns one mount point of each writable file system stacked on the volume.
  ///
  /// @throws StorageException if devices or mounts cannot be listed
  public List<String> findAbove(LogicalVolumeRow volume) throws StorageException {
    var path = volume.path();
    if (path == null || !volume.open().isYes()) {
      return List.of();
    }
    var devices = new ArrayList<>(withHolders(path));
    if (devices.isEmpty() || devices.removeFirst().mounted()) {
      return List.of();
    }
    // A loop device is not listed as a holder.
    var loops =
        host.expectSuccess(
            HostCommand.of("losetup", "--noheadings", "--output", "NAME", "--associated", path));
    for (var loop : loops.lines().toList()) {
      devices.addAll(withHolders(loop.strip()));
    }
    if (devices.isEmpty()) {
      return List.of();
    }
    var table = MountTableReader.read(host);
    return devices.stream()
        .flatMap(device ->
            table.of(device.number(), List.of(device.path())).stream()
                .filter(mount -> !mount.readOnly())
                .limit(1))
        .map(MountEntry::target)
        .distinct()
        .toList();
  }

  /// A device, followed by all that are stacked on it.
  private List<Device> withHolders(String path) throws StorageException {
    var output =
        host.expectSuccess(
            HostCommand.of(
                "lsblk", "--json", "--paths", "--output", "NAME,MAJ:MIN,MOUNTPOINT", "--", path));
    try {
      return flatten(Json.at(Json.readOutput("lsblk", output), "blockdevices"));
    } catch (InvalidJsonException e) {
      throw new StorageException.CommandFailed(
          "%s (on %s)".formatted(e.getMessage(), host.host()), e);
    }
  }

  private static List<Device> flatten(@Nullable Object trees) {
    var devices = new ArrayList<Device>();
    if (trees instanceof List<?> nodes) {
      for (var node : nodes) {
        devices.add(
            new Device(
                Objects.toString(Json.at(node, "name")),
                Objects.toString(Json.at(node, "maj:min")),
                Json.at(node, "mountpoint") instanceof String));
        devices.addAll(flatten(Json.at(node, "children")));
      }
    }
    return devices;
  }
}
