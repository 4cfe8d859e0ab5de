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

/// Opens the directories of a datanode's disks, and refuses those that are not what they should be.
final class DiskDirectories {
  private static final System.Logger LOG = System.getLogger(DiskDirectories.class.getName());

  private static final long LEAST_CAPACITY_BYTES = 64 << 20;

  /// The name of an empty file goes on with the datanode and its cluster. A name cannot be torn.
  private static final String OWNER = "owner.";

  /// In the data directory, an empty file of this name and a uuid for each cluster that the
  /// datanode has run in. Masters that are restored without their certificates have a new uuid.
  private static final String MEMBER = "member-of.";

  private DiskDirectories() {}

  /// Opens a disk unless its store is another datanode's, whose replicas this one would take for
  /// its own or for garbage.
  ///
  /// @param cluster the uuid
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
      // A file system that is full must still give its replicas.
      LOG.log(Level.WARNING, "the disk {0} is not marked as in use: {1}", disk.name(), e);
    }
    return store;
  }

  /// Refuses a store that is marked by another datanode, or in a cluster that is neither this one
  /// nor one that the datanode has run in. Changes nothing.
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
            "%s is a disk of the datanode %s, and may hold the only replicas; mount it there, or, if this datanode takes that one's place in a restored cluster, delete only the file %s"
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

  /// The mount point of a disk that is not mounted is an empty directory, which must not be filled:
  /// so the data directory remembers the disks elsewhere.
  static CountedStore open(NodeConfiguration node, Disk disk) throws IOException {
    var note = node.dataDirectory().resolve(disk.name() + ".in-use");
    if (Files.exists(note) && !LoggedStore.exists(disk.directory())) {
      throw new StorageException.NotFound(
          "%s is empty, and was not before; mount it, or delete %s if it is a new disk"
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

  /// Moves the files of a store that is not open into a directory beside them, and begins an empty
  /// one.
  ///
  /// @return where they are now
  static Path setAside(Disk disk) throws IOException {
    var kept = LoggedStore.setAside(disk.directory());
    LoggedStore.openOrSetAside(disk.directory(), capacityBytes(disk), Geometry.STANDARD).close();
    return kept;
  }

  /// Refuses a directory that cannot be a new disk beside the others. Changes nothing.
  static void requireNew(NodeConfiguration node, Disk disk, List<Disk> others) throws IOException {
    var directory = real(disk.directory());
    for (var other : others) {
      var taken = real(other.directory());
      if (directory.startsWith(taken) || taken.startsWith(directory)) {
        throw refusal(
            disk,
            "it overlaps the directory of disk %s; give each disk its own".formatted(other.name()));
      }
    }
    if (Files.exists(directory)) {
      requireEmpty(disk);
    } else if (!directory.startsWith(real(node.dataDirectory()))) {
      throw refusal(disk, "there is no such directory; mount the disk there");
    }
    for (var other : others) {
      if (disk.capacityBytes() == 0 && device(directory).equals(device(other.directory()))) {
        throw refusal(
            disk,
            "it is on the file system of disk %s, whose free space would count twice; mount its own, or give it a 'capacity'"
                .formatted(other.name()));
      }
    }
  }

  private static void requireEmpty(Disk disk) throws IOException {
    if (!Files.isDirectory(disk.directory()) || !Files.isWritable(disk.directory())) {
      throw refusal(disk, "it is no directory that the datanode may write; give it to its user");
    }
    if (LoggedStore.exists(disk.directory())) {
      throw refusal(disk, "it holds the replicas of a datanode; name an empty directory");
    }
    for (var name : names(disk.directory())) {
      // Of a store there can only be what an earlier attempt has left.
      if (!name.equals("lost+found") && !name.startsWith("store.") && !name.startsWith(OWNER)) {
        throw refusal(disk, "it holds other files; name an empty directory");
      }
    }
  }

  private static StorageException refusal(Disk disk, String why) {
    return new StorageException.InvalidArgument(
        "%s cannot be the disk %s: %s".formatted(disk.directory(), disk.name(), why));
  }

  private static List<String> names(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var entries = Files.list(directory)) {
      return entries.map(entry -> String.valueOf(entry.getFileName())).toList();
    }
  }

  /// Without links, also if its end does not exist yet.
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
