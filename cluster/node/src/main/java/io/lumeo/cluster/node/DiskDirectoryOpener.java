package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.node.NodeConfiguration.DiskConfig;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.JournaledExtentStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;

/// Validates and opens the disk directories of a datanode.
final class DiskDirectoryOpener {
  private static final System.Logger LOG = System.getLogger(DiskDirectoryOpener.class.getName());

  private static final long MIN_CAPACITY_BYTES = 64 << 20;

  /// Prefix of an empty marker file named after the datanode and cluster. Unlike content, a name
  /// cannot be torn.
  private static final String OWNER = "owner.";

  /// Prefix of the empty files in the data directory that record each cluster UUID the datanode has
  /// belonged to. Masters restored without their certificates get a new UUID.
  private static final String MEMBER = "member-of.";

  private DiskDirectoryOpener() {}

  /// Opens a disk unless it belongs to another datanode, whose replicas would be adopted or deleted
  /// as garbage.
  ///
  /// @param cluster the cluster UUID
  static RollbackDetectingStore openAndClaim(
      NodeConfiguration node, String cluster, DiskConfig disk) throws IOException {
    checkOwnership(node, cluster, disk);
    var own = ownerMarker(node, cluster);
    var store = open(node, disk);
    try {
      Files.write(node.dataDirectory().resolve(MEMBER + cluster), new byte[0]);
      Files.write(disk.directory().resolve(own), new byte[0]);
      for (var name : names(disk.directory())) {
        if (name.startsWith(OWNER) && !name.equals(own)) {
          Files.delete(disk.directory().resolve(name));
        }
      }
    } catch (IOException e) {
      // A full file system must still serve its replicas.
      LOG.log(Level.WARNING, "cannot mark disk {0} as in use: {1}", disk.name(), e);
    }
    return store;
  }

  /// Rejects a store owned by another datanode, or by a cluster that this datanode never belonged
  /// to. Read-only.
  static void checkOwnership(NodeConfiguration node, String cluster, DiskConfig disk)
      throws IOException {
    if (!JournaledExtentStore.exists(disk.directory())) {
      return;
    }
    var own = new HashSet<>(List.of(ownerMarker(node, cluster)));
    for (var name : names(node.dataDirectory())) {
      if (name.startsWith(MEMBER)) {
        own.add(ownerMarker(node, name.substring(MEMBER.length())));
      }
    }
    for (var name : names(disk.directory())) {
      if (name.startsWith(OWNER) && !own.contains(name)) {
        throw new StorageException.InvalidArgument(
            ("%s belongs to datanode %s and may hold the only replicas of some data; mount"
                    + " the disk on that datanode, or delete only the file %s if the cluster was"
                    + " restored and this datanode is the replacement")
                .formatted(
                    disk.directory(),
                    name.substring(OWNER.length()),
                    disk.directory().resolve(name)));
      }
    }
  }

  private static String ownerMarker(NodeConfiguration node, String cluster) {
    return OWNER + node.id() + "@" + cluster;
  }

  /// The data directory records external disks, so that the empty mount point of an unmounted disk
  /// is never initialized.
  static RollbackDetectingStore open(NodeConfiguration node, DiskConfig disk) throws IOException {
    var inUseMarker = node.dataDirectory().resolve(disk.name() + ".in-use");
    if (Files.exists(inUseMarker) && !JournaledExtentStore.exists(disk.directory())) {
      throw new StorageException.NotFound(
          "%s is unexpectedly empty; mount the disk, or delete %s if it is a new disk"
              .formatted(disk.directory(), inUseMarker));
    }
    DirectoryLock.createPrivate(disk.directory());
    var counter = DiskRollbackCounter.check(node.dataDirectory(), disk.directory());
    var logged =
        JournaledExtentStore.openOrQuarantine(
            disk.directory(), capacityBytes(disk), ExtentGeometry.STANDARD);
    var store = new RollbackDetectingStore(logged, counter, System::nanoTime);
    try {
      if (!disk.directory().startsWith(node.dataDirectory()) && Files.notExists(inUseMarker)) {
        ClusterAdminDirectory.write(inUseMarker, disk.directory() + "\n");
      }
      return store;
    } catch (IOException e) {
      try (store) {
        throw e;
      }
    }
  }

  /// Moves the files of a closed store aside and creates an empty store.
  ///
  /// @return the new location of the files
  static Path setAside(DiskConfig disk) throws IOException {
    var kept = JournaledExtentStore.quarantine(disk.directory());
    JournaledExtentStore.openOrQuarantine(
            disk.directory(), capacityBytes(disk), ExtentGeometry.STANDARD)
        .close();
    return kept;
  }

  /// Checks that a directory can be added as a new disk. Read-only.
  static void validateNewDisk(NodeConfiguration node, DiskConfig disk, List<DiskConfig> others)
      throws IOException {
    var directory = realPath(disk.directory());
    for (var other : others) {
      var taken = realPath(other.directory());
      if (directory.startsWith(taken) || taken.startsWith(directory)) {
        throw invalidDisk(
            disk,
            "it overlaps the directory of disk %s; use a separate directory"
                .formatted(other.name()));
      }
    }
    if (Files.exists(directory)) {
      requireEmpty(disk);
    } else if (!directory.startsWith(realPath(node.dataDirectory()))) {
      throw invalidDisk(disk, "the directory does not exist; mount the disk there");
    }
    for (var other : others) {
      if (disk.capacityBytes() == 0 && device(directory).equals(device(other.directory()))) {
        throw invalidDisk(
            disk,
            ("it shares a file system with disk %s, so free space would count twice; use a"
                    + " separate file system or set 'capacity'")
                .formatted(other.name()));
      }
    }
  }

  private static void requireEmpty(DiskConfig disk) throws IOException {
    if (!Files.isDirectory(disk.directory()) || !Files.isWritable(disk.directory())) {
      throw invalidDisk(
          disk, "it is not a writable directory; change its owner to the datanode's user");
    }
    if (JournaledExtentStore.exists(disk.directory())) {
      throw invalidDisk(disk, "it holds the replicas of a datanode; use an empty directory");
    }
    for (var name : names(disk.directory())) {
      // Store files can only be leftovers of an earlier attempt.
      if (!name.equals("lost+found") && !name.startsWith("store.") && !name.startsWith(OWNER)) {
        throw invalidDisk(disk, "it holds other files; use an empty directory");
      }
    }
  }

  private static StorageException invalidDisk(DiskConfig disk, String reason) {
    return new StorageException.InvalidArgument(
        "cannot use %s as disk %s: %s".formatted(disk.directory(), disk.name(), reason));
  }

  private static List<String> names(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var entries = Files.list(directory)) {
      return entries.map(entry -> String.valueOf(entry.getFileName())).toList();
    }
  }

  /// Resolves symbolic links, even if the path does not exist yet.
  private static Path realPath(Path path) throws IOException {
    var candidate = existing(path);
    return candidate.toRealPath().resolve(candidate.relativize(path.toAbsolutePath())).normalize();
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(existing(path), "unix:dev");
  }

  /// The path itself, or the nearest directory above it that exists.
  private static Path existing(Path path) {
    var candidate = path.toAbsolutePath();
    var parent = candidate.getParent();
    return parent == null || Files.exists(candidate) ? candidate : existing(parent);
  }

  private static long capacityBytes(DiskConfig disk) throws IOException {
    long bytes =
        disk.capacityBytes() > 0
            ? disk.capacityBytes()
            : Files.getFileStore(disk.directory()).getUsableSpace() / 10 * 9;
    return Math.max(MIN_CAPACITY_BYTES, bytes - bytes % ExtentGeometry.STANDARD.blockBytes());
  }
}
