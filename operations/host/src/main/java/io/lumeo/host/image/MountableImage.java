package io.lumeo.host.image;

import static java.util.stream.Collectors.joining;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.filesystem.FileSystemSuperblock;
import io.lumeo.filesystem.MountSandbox;
import io.lumeo.filesystem.MountTable;
import io.lumeo.host.VolumeMounter;
import io.lumeo.storage.content.VolumeRange;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The partitions of a disk, whose file systems are mounted read-only when they are first needed.
/// The host's kernel mounts ext, XFS and FAT. NTFS, Btrfs and LVM go to a [GuestAppliance], and
/// never become a device of the host. Not thread-safe.
public final class MountableImage implements Closeable {
  private static final ExternalToolRunner TOOLS = new ExternalToolRunner();
  private static final String UTIL_LINUX = "util-linux";
  private static final short BOOT_SIGNATURE = 0x55aa;
  private static final String LVM = "LVM2_member";
  private static final Set<String> HOST_TYPES =
      Set.of("ext2", "ext3", "ext4", "xfs", "vfat", "exfat");

  /// The kernel identifies a Btrfs by its UUID, which a snapshot shares with its mounted volume.
  private static final Set<String> GUEST_TYPES = Set.of("ntfs", "btrfs", LVM);

  private final String name;
  private final BlockDevice device;
  private final int sectorBytes;
  private final MountDirectory directory;
  private final Path file;
  private final WindowedDevice.Window window;
  private final CloseableStack resources = new CloseableStack();
  private final Map<Integer, Path> mounts = new HashMap<>();
  private @Nullable List<Partition> partitions;
  private @Nullable GuestAppliance appliance;

  /// A partition, or a whole disk that has none.
  ///
  /// @param number 0 for a whole disk
  /// @param type of its content, as `blkid` names it; empty if that recognizes nothing
  public record Partition(int number, VolumeRange range, String type) {
    /// Whether it is a physical volume. Its root has a directory `GROUP/VOLUME` for each logical
    /// volume of the disk.
    public boolean isLvm() {
      return type.equals(LVM);
    }

    /// Whether Lumeo can show its files.
    public boolean isReadable() {
      return HOST_TYPES.contains(type) || GUEST_TYPES.contains(type);
    }

    /// Whether it has content other than swap space.
    public boolean mayHoldFiles() {
      return !type.isEmpty() && !type.equals("swap");
    }
  }

  /// @param file shows `device` at the offset of `window`
  MountableImage(
      String name,
      BlockDevice device,
      int sectorBytes,
      MountDirectory directory,
      Path file,
      WindowedDevice.Window window) {
    this.name = name;
    this.device = device;
    this.sectorBytes = sectorBytes;
    this.directory = directory;
    this.file = file;
    this.window = window;
  }

  /// Returns the partitions in the order of their numbers; at least one.
  public List<Partition> partitions() throws IOException {
    if (partitions == null) {
      var all = new VolumeRange(0, device.sizeBytes());
      var whole = new Partition(0, all, probe(all));
      // A table wins over an older file system's superblock, but not over a boot sector.
      boolean mayHaveTable = hasBootSignature() && !whole.type.matches("ntfs|vfat|exfat");
      var table = mayHaveTable ? readTable(all) : List.<Partition>of();
      partitions = table.isEmpty() ? List.of(whole) : table;
    }
    return partitions;
  }

  /// Like [#partitions], but with only the first physical volume, because all show the same files.
  public List<Partition> distinctPartitions() throws IOException {
    var firstLvm = partitions().stream().filter(Partition::isLvm).findFirst();
    return partitions().stream().filter(it -> !it.isLvm() || it.equals(firstLvm.get())).toList();
  }

  /// Finds a partition.
  ///
  /// @param number null for the only one
  /// @throws StorageException.InvalidArgument with the choices, if there is no such partition
  public Partition partition(@Nullable Integer number) throws IOException {
    var all = partitions();
    for (var one : all) {
      if (number == null ? all.size() == 1 : number == one.number) {
        return one;
      }
    }
    throw new StorageException.InvalidArgument(
        all.getFirst().number == 0
            ? "%s has no partitions; omit --partition, or specify 0".formatted(name)
            : "%s has partitions; choose one with --partition: %s"
                .formatted(
                    name, all.stream().map(MountableImage::describeSize).collect(joining(", "))));
  }

  /// Mounts a partition unless it is mounted, and returns its root. Whoever wrote the disk controls
  /// everything below that, including where symbolic links lead.
  ///
  /// @throws StorageException.InvalidArgument if it is not [readable][Partition#isReadable]
  /// @throws StorageException.Unsupported if it needs libguestfs, and that is not installed
  public Path root(Partition partition) throws IOException {
    if (!partition.isReadable()) {
      throw new StorageException.InvalidArgument(whyUnreadable(partition));
    }
    if (GUEST_TYPES.contains(partition.type)) {
      return appliance().root(partition);
    }
    var root = mounts.get(partition.number);
    if (root == null) {
      root = mount(partition);
      mounts.put(partition.number, root);
    }
    return root;
  }

  /// Returns the paths from a partition's [#root] to its file systems: the empty one, and for LVM
  /// also each `/GROUP/VOLUME`.
  public List<String> fileSystemPaths(Partition partition) throws IOException {
    var paths = new ArrayList<>(List.of(""));
    if (partition.isLvm()) {
      paths.addAll(appliance().logicalVolumes());
    }
    return paths;
  }

  /// Explains which logical volumes are missing below a partition's [#root].
  public List<String> volumeFailures(Partition partition) throws IOException {
    return partition.isLvm() ? appliance().volumeFailures() : List.of();
  }

  /// Explains why a partition is not [readable][Partition#isReadable].
  public String whyUnreadable(Partition partition) {
    return "%s contains %s, which Lumeo cannot mount"
        .formatted(
            describe(partition),
            partition.type.isEmpty() ? "no file system" : HumanFormat.sanitize(partition.type));
  }

  /// Shows a partition at a mount point, until this image is closed.
  ///
  /// @throws StorageException.AlreadyExists if something is mounted there
  public void mountAt(Partition partition, Path mountPoint) throws IOException {
    var target = VolumeMounter.canonical(mountPoint);
    if (MountTable.read().at(target.toString()).isPresent()) {
      throw new StorageException.AlreadyExists(
          "something else is mounted at %s; unmount it first".formatted(target));
    }
    var root = root(partition);
    Files.createDirectories(target);
    TOOLS.runChecked("mount", List.of("mount", "--bind", root.toString(), target.toString()));
    var mounted = MountTable.read().at(target.toString());
    resources.onClose(() -> {
      // The user may have unmounted it.
      if (MountTable.read().at(target.toString()).equals(mounted)) {
        MountDirectory.unmount(target);
      }
    });
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }

  private Path mount(Partition partition) throws IOException {
    var root = directory.newMountPoint();
    var options = new ArrayList<>(List.of("ro", "nosuid", "nodev"));
    options.addAll(FileSystemCommands.mountOptions(partition.type, true));
    var mount =
        List.of(
            "mount",
            "-t",
            partition.type,
            "-o",
            String.join(",", options),
            MountSandbox.RANGE,
            root.toString());
    var result = onRange(partition.range, true, mount);
    if (result.exitCode() != 0) {
      window.rethrowFailure();
      throw new StorageException.Unavailable(
          "cannot mount the %s of %s: %s"
              .formatted(
                  partition.type, describe(partition), result.reason().replace(root + ": ", "")));
    }
    resources.onClose(() -> MountDirectory.unmount(root));
    return root;
  }

  private GuestAppliance appliance() throws IOException {
    if (appliance == null) {
      var wanted = partitions().stream().filter(it -> GUEST_TYPES.contains(it.type)).toList();
      appliance = resources.add(GuestAppliance.start(name, device, sectorBytes, wanted, directory));
    }
    return appliance;
  }

  /// An MBR ends with it, also the protective one of a GPT disk.
  private boolean hasBootSignature() throws IOException {
    var sector = new byte[BlockDevice.SECTOR_BYTES];
    device.read(0, MemorySegment.ofArray(sector));
    return ByteBuffer.wrap(sector).getShort(sector.length - Short.BYTES) == BOOT_SIGNATURE;
  }

  /// A partition is cut at the end of the disk, after which another image follows.
  private List<Partition> readTable(VolumeRange all) throws IOException {
    var result =
        onRange(
            all,
            false,
            List.of(
                "partx",
                "--noheadings",
                "--raw",
                "--sector-size=" + sectorBytes,
                "--output=NR,START,SECTORS",
                "-",
                MountSandbox.RANGE));
    window.rethrowFailure();
    var table = new ArrayList<Partition>();
    // It fails on a disk without a partition table.
    for (var line : result.output().lines().toList()) {
      if (line.matches("[1-9]\\d{0,8}( \\d{1,15}){2}")) {
        var fields = line.split(" ", -1);
        long start = Long.parseLong(fields[1]) * BlockDevice.SECTOR_BYTES;
        long end =
            Math.min(all.end(), start + Long.parseLong(fields[2]) * BlockDevice.SECTOR_BYTES);
        if (start < end) {
          var range = new VolumeRange(start, end - start);
          table.add(new Partition(Integer.parseInt(fields[0]), range, probe(range)));
        }
      }
    }
    return table;
  }

  /// `blkid` reads twenty times as much as a mount, so the usual types are recognized without it.
  private String probe(VolumeRange range) throws IOException {
    var start = new byte[FileSystemSuperblock.BYTES];
    if (range.lengthBytes() >= start.length) {
      device.read(range.offset(), MemorySegment.ofArray(start));
    }
    var usual = new FileSystemSuperblock(ByteBuffer.wrap(start)).driver();
    return usual.isPresent() ? usual.get() : probeAll(range);
  }

  private String probeAll(VolumeRange range) throws IOException {
    var result =
        TOOLS.run(
            UTIL_LINUX,
            List.of(
                "blkid",
                "--probe",
                "--usages=filesystem,raid,crypto,other",
                "--offset=" + (window.offset() + range.offset()),
                "--size=" + range.lengthBytes(),
                "--match-tag=TYPE",
                "--output=value",
                file.toString()));
    if (result.exitCode() == 0 && !result.output().isEmpty()) {
      return result.output();
    }
    window.rethrowFailure(); // blkid reports an I/O error as if it had found nothing
    return switch (result.exitCode()) {
      case 0, 2 -> "";
      case 8 -> "several signatures";
      default ->
          throw new StorageException.Unavailable(
              "cannot identify the content of %s: %s".formatted(name, result.reason()));
    };
  }

  private ExternalToolRunner.ToolResult onRange(
      VolumeRange range, boolean writable, List<String> program) throws IOException {
    var result =
        TOOLS.run(
            UTIL_LINUX,
            MountSandbox.onRange(
                file.toString(),
                window.offset() + range.offset(),
                range.lengthBytes(),
                writable,
                program));
    if (result.exitCode() == MountSandbox.NO_LOOP_DEVICE) {
      throw new StorageException.Unavailable(
          "cannot get a loop device for %s: %s".formatted(name, result.reason()));
    }
    return result;
  }

  private String describe(Partition partition) {
    return partition.number == 0 ? name : "partition %d of %s".formatted(partition.number, name);
  }

  private static String describeSize(Partition partition) {
    return "%d (%s)".formatted(partition.number, HumanFormat.bytes(partition.range.lengthBytes()));
  }
}
