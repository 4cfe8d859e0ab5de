package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.report.CephJsonValue;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.SpaceUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// An image mapped as a block device on the client host.
///
/// @param fileSystem the file system mounted directly from the device, or null
/// @param imageId empty if unknown
record RbdDeviceMapping(String device, @Nullable FileSystemInfo fileSystem, String imageId) {

  /// Returns the mapping of a volume. A device keeps the name that it was mapped by, which may now
  /// belong to another image.
  static Optional<RbdDeviceMapping> of(RbdVolume item, Map<String, RbdDeviceMapping> mappings) {
    return Optional.ofNullable(mappings.get(item.namespace().spec(item.path())))
        .filter(it ->
            !item.image().inRbdTrash()
                && (it.imageId.isEmpty() || it.imageId.equals(item.image().id())));
  }

  /// Reads the mappings of one cluster, keyed by spec.
  static Map<String, RbdDeviceMapping> read(CephClient client, String fsid)
      throws StorageException {
    var kernel = CephClient.jsonCommand(client.rbd("device", "list"));
    var nbd = CephClient.jsonCommand(client.rbd("device", "list", "--device-type", "nbd"));
    var host = client.prefetch(List.of(kernel, nbd));
    var rows = new ArrayList<>(host.queryJson(kernel).elements());
    var served = host.run(nbd);
    if (served.succeeded()) { // it fails where rbd-nbd is not installed, which then maps nothing
      rows.addAll(CephJsonValue.parse("rbd", served.stdout()).elements());
    }
    // It fails if nothing is mounted.
    var mounts = parse(rows.isEmpty() ? "" : client.run(MountTable.COMMAND).stdout());
    var mappings = new HashMap<String, RbdDeviceMapping>();
    for (var row : rows) {
      var device = row.at("device").text();
      var ids = idsOf(client, device);
      if (ids.isEmpty() || ids.getFirst().equals(fsid)) {
        mappings.put(
            spec(row),
            new RbdDeviceMapping(
                device,
                fileSystem(mounts.of("none", List.of(device))),
                ids.isEmpty() ? "" : ids.getLast()));
      }
    }
    return mappings;
  }

  /// Returns the cluster id and image id; empty unless it is a kernel RBD device.
  private static List<String> idsOf(CephClient client, String device) throws StorageException {
    if (!device.matches("/dev/rbd\\d+")) {
      return List.of();
    }
    var directory = device.replace("/dev/rbd", "/sys/bus/rbd/devices/");
    var ids =
        client.run(HostCommand.of("cat", directory + "/cluster_fsid", directory + "/image_id"));
    return ids.succeeded() ? ids.stdout().lines().toList() : List.of();
  }

  private static String spec(CephJsonValue row) throws StorageException {
    var namespace = row.at("namespace").textOr("");
    var snapshot = row.at("snap").textOr(""); // none is "-" for the kernel, "" for rbd-nbd
    return row.at("pool").text()
        + (namespace.isEmpty() ? "/" : "/" + namespace + "/")
        + row.at(row.at("name").isPresent() ? "name" : "image").text()
        + (snapshot.isEmpty() || snapshot.equals("-") ? "" : "@" + snapshot);
  }

  private static MountTable parse(String output) throws StorageException {
    try {
      return MountTable.parse(output);
    } catch (InvalidJsonException e) {
      throw new StorageException.CommandFailed(String.valueOf(e.getMessage()), e);
    }
  }

  private static @Nullable FileSystemInfo fileSystem(List<MountEntry> mounts) {
    if (mounts.isEmpty()) {
      return null;
    }
    var first = mounts.getFirst();
    var used = first.usedBytes();
    var available = first.availableBytes();
    var failure = first.failure().orElse(null);
    return new FileSystemInfo(
        first.type(),
        null,
        first.target(),
        used == null || available == null ? null : new SpaceUsage(used + available, used),
        null,
        mounts.stream().map(MountEntry::target).toList(),
        FileSystemInfo.MountState.of(first.readOnly(), failure),
        failure);
  }

  Optional<String> mountPoint() {
    return Optional.ofNullable(fileSystem).map(FileSystemInfo::mountPoint);
  }
}
