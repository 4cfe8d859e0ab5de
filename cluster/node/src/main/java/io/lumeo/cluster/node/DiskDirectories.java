package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.node.NodeConfiguration.Disk;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.store.LoggedStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;

/// Validates and opens the disk directories of a datanode.
final class DiskDirectories {
  private static final System.Logger LOG = System.getLogger(DiskDirectories.class.getName());

  private static final long LEAST_CAPACITY_BYTES = 64 << 20;

  /// Prefix of an empty marker file named after the datanode and cluster. Unlike content, a name
  /// cannot be torn.
  private static final String OWNER = "owner.";

  /// Prefix of the empty files in the data directory that record each cluster UUID the datanode has
  /// belonged to. Masters restored without their certificates get a new UUID.
  private static final String MEMBER = "member-of.";

  private DiskDirectories() {}

  /// Opens a disk unless it belongs to another datanode, whose replicas would be adopted or deleted
  /// as garbage.
  ///
  /// @param cluster the cluster UUID
  static CountedStore openOwn(NodeConfiguration node, String cluster, Disk disk)
      throws IOException {
    requireOwn(node, cluster, disk);
    var own = mark(node, cluster);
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
  static void requireOwn(NodeConfiguration node, String cluster, Disk disk) throws IOException {
    if (!LoggedStore.exists(disk.directory())) {
      return;
    }
    var own = new HashSet<>(List.of(mark(node, cluster)));
    for (var name : names(node.dataDirectory())) {
      if (name.startsWith(MEMBER)) {
        own.add(mark(node, name.substring(MEMBER.length())));
      }
    }
    for (var name : names(disk.directory())) {
      if (name.startsWith(OWNER) && !own.contains(name)) {
        throw new StorageException.InvalidArgument(
            ("%s belongs to datanode %s and may hold the only replicas; mount it on that"
                + " datanode, or delete only the file %s if this datanode replaces it in a"
                + " restored cluster")
                .formatted(
                    disk.directory(),
                    name.substring(OWNER.length()),
                    disk.directory().resolve(name)));
      }
    }
  }

  private static String mark(NodeConfiguration node, String cluster) {
    return OWNER + node.id() + "@" + cluster;
  }

  /// The data directory records external disks, so that the empty mount point of an unmounted disk
  /// is never initialized.
  static CountedStore open(NodeConfiguration node, Disk disk) throws IOException {
    var note = node.dataDirectory().resolve(disk.name() + ".in-use");
    if (Files.exists(note) && !LoggedStore.exists(disk.directory())) {
      throw new StorageException.NotFound(
          "%s is unexpectedly empty; mount the disk, or delete %s if it is a new disk"
              .formatted(disk.directory(), note));
    }
    DirectoryLock.makePrivate(disk.directory());
    var counter = DiskCounter.check(node.dataDirectory(), disk.directory());
    var logged =
        LoggedStore.openOrSetAside(disk.directory(), capacityBytes(disk), Geometry.STANDARD);
    var store = new CountedStore(logged, counter, System::nanoTime);
    try {
      if (!disk.directory().startsWith(node.dataDirectory()) && Files.notExists(note)) {
        ClusterDirectory.write(note, disk.directory() + "\n");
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
  static Path setAside(Disk disk) throws IOException {
    var kept = LoggedStore.setAside(disk.directory());
    LoggedStore.openOrSetAside(disk.directory(), capacityBytes(disk), Geometry.STANDARD).close();
    return kept;
  }

  /// Checks that a directory can be added as a new disk. Read-only.
  static void requireNew(NodeConfiguration node, Disk disk, List<Disk> others) throws IOException {
    var directory = real(disk.directory());
    for (var other : others) {
      var taken = real(other.directory());
      if (directory.startsWith(taken) || taken.startsWith(directory)) {
        throw refusal(
            disk,
            "it overlaps the directory of disk %s; use a separate directory".formatted(other.name()));
      }
    }
    if (Files.exists(directory)) {
      requireEmpty(disk);
    } else if (!directory.startsWith(real(node.dataDirectory()))) {
      throw refusal(disk, "the directory does not exist; mount the disk there");
    }
    for (var other : others) {
      if (disk.capacityBytes() == 0 && device(directory).equals(device(other.directory()))) {
        throw refusal(
            disk,
            ("it shares a file system with disk %s, so free space would count twice; use a"
                + " separate file system or set 'capacity'")
                .formatted(other.name()));
      }
    }
  }

  private static void requireEmpty(Disk disk) throws IOException {
    if (!Files.isDirectory(disk.directory()) || !Files.isWritable(disk.directory())) {
      throw refusal(disk, "it is not a writable directory; change its owner to the datanode's user");
    }
    if (LoggedStore.exists(disk.directory())) {
      throw refusal(disk, "it holds the replicas of a datanode; use an empty directory");
    }
    for (var name : names(disk.directory())) {
      // Store files can only be leftovers of an earlier attempt.
      if (!name.equals("lost+found") && !name.startsWith("store.") && !name.startsWith(OWNER)) {
        throw refusal(disk, "it holds other files; use an empty directory");
      }
    }
  }

  private static StorageException refusal(Disk disk, String why) {
    return new StorageException.InvalidArgument(
        "cannot use %s as disk %s: %s".formatted(disk.directory(), disk.name(), why));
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
  private static Path real(Path path) throws IOException {
    var there = existing(path);
    return there.toRealPath().resolve(there.relativize(path.toAbsolutePath())).normalize();
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(existing(path), "unix:dev");
  }

  /// The path itself, or the nearest directory above it that exists.
  private static Path existing(Path path) {
    var there = path.toAbsolutePath();
    var parent = there.getParent();
    return parent == null || Files.exists(there) ? there : existing(parent);
  }

  private static long capacityBytes(Disk disk) throws IOException {
    long bytes =
        disk.capacityBytes() > 0
            ? disk.capacityBytes()
            : Files.getFileStore(disk.directory()).getUsableSpace() / 10 * 9;
    return Math.max(LEAST_CAPACITY_BYTES, bytes - bytes % Geometry.STANDARD.blockBytes());
  }
}
