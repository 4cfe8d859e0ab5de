package io.lumeo.host;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.SliceDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import io.lumeo.nbd.server.TemporaryNbdServer;
import io.lumeo.storage.content.VolumeRange;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A device of this process, attached and mounted read-only until it is closed. Writes, such as a
/// journal replay, go to a temporary file. Requires root. Not thread-safe.
///
/// Each has a directory named after its process. What a killed process leaves is removed when the
/// next one starts.
public final class TemporaryMount implements Closeable {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final FileSystemTools FILE_SYSTEMS = DEVICES.fileSystems();
  private static final Path RECORDS = Path.of("/run/lumeo-temporary-mounts");
  private static final Set<String> FILE_SYSTEM_TYPES =
      Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "vfat", "exfat");

  private static final short BOOT_SIGNATURE = 0x55aa;

  private final Deque<Closeable> resources = new ArrayDeque<>();
  private final Path record;
  private Path directory;

  /// A partition, or a whole volume.
  ///
  /// @param device its bytes; those of the whole volume if that is encrypted
  public record Partition(BlockDevice device, long sizeBytes, @Nullable Decryption decryption) {
    private Partition slice(long offset, long lengthBytes) throws StorageException {
      return decryption == null
          ? new Partition(new SliceDevice(device, offset, lengthBytes), lengthBytes, null)
          : new Partition(
              device,
              lengthBytes,
              new Decryption(decryption.keyFile(), false, new VolumeRange(offset, lengthBytes)));
    }
  }

  private interface Step {
    void run(TemporaryMount mount) throws IOException;
  }

  private TemporaryMount() throws IOException {
    removeLeftovers();
    record = Files.createTempDirectory(RECORDS, ProcessHandle.current().pid() + "-");
    directory = record.resolve("mount");
  }

  /// The partitions of a device by their numbers; without a partition table, the device itself as
  /// number 0.
  ///
  /// @param keyFile for an encrypted device; null for those that this host knows
  public static NavigableMap<Integer, Partition> partitions(
      BlockDevice device, String name, int sectorBytes, @Nullable Path keyFile) throws IOException {
    var whole =
        new Partition(
            device,
            device.sizeBytes(),
            LuksHeader.read(device).isPresent() ? Decryption.with(keyFile) : null);
    if (whole.decryption() == null && !hasBootSignature(device)) {
      return new TreeMap<>(Map.of(0, whole));
    }
    try (var attached =
        create(mount ->
            DEVICES.attach(
                mount.attachment(
                    name, mount.serve(device), Attachment.Purpose.DEVICE, whole.decryption())))) {
      var result =
          DEVICES
              .tools()
              .run(
                  "util-linux",
                  List.of(
                      "partx",
                      "--noheadings",
                      "--raw",
                      "--sector-size",
                      Integer.toString(sectorBytes),
                      "--output",
                      "NR,START,SECTORS",
                      "-",
                      attached.device().toString()));
      // It fails on a device without a partition table.
      var partitions = new TreeMap<Integer, Partition>();
      for (var line :
          result
              .output()
              .lines()
              .filter(text -> text.matches("\\d{1,9}( \\d{1,15}){2}"))
              .toList()) {
        var fields = line.split(" ", -1);
        partitions.put(
            Integer.valueOf(fields[0]),
            whole.slice(
                Long.parseLong(fields[1]) * BlockDevice.SECTOR_BYTES,
                Long.parseLong(fields[2]) * BlockDevice.SECTOR_BYTES));
      }
      return partitions.isEmpty() ? new TreeMap<>(Map.of(0, whole)) : partitions;
    }
  }

  /// An MBR ends with it, also the protective one of a GPT disk.
  private static boolean hasBootSignature(BlockDevice device) throws IOException {
    var sector = new byte[BlockDevice.SECTOR_BYTES];
    device.read(0, MemorySegment.ofArray(sector));
    return ByteBuffer.wrap(sector).getShort(sector.length - Short.BYTES) == BOOT_SIGNATURE;
  }

  /// Mounts the file system of a device.
  ///
  /// @param name of the device, for messages
  /// @param mountPoint null for a private one
  /// @throws StorageException.InvalidArgument if the device has no supported file system
  public static TemporaryMount open(Partition partition, String name, @Nullable Path mountPoint)
      throws IOException {
    return create(mount -> mount.mount(name, partition, mountPoint));
  }

  /// Attaches a volume read-only by its address, without mounting it.
  public static TemporaryMount attach(String address) throws IOException {
    return create(
        mount -> DEVICES.attach(mount.attachment("", address, Attachment.Purpose.DEVICE, null)));
  }

  /// Attaches the plaintext of a disposable LUKS1 block device, writable, with a key that this host
  /// knows.
  ///
  /// @throws StorageException.Denied if it knows none
  public static TemporaryMount decrypt(Path device, String name) throws IOException {
    return create(mount ->
        DEVICES.attach(
            Attachment.of(
                    mount.record.toString(),
                    name,
                    null,
                    Optional.of(mount.record),
                    Attachment.Purpose.MANAGED_MOUNT,
                    new VolumeSource(device.toString(), false))
                .decrypted(Decryption.with(null))));
  }

  /// The block device.
  public Path device() throws IOException {
    return DEVICES.device(record.toString()).orElseThrow();
  }

  /// The mount point.
  public Path directory() {
    return directory;
  }

  /// Unmounts even if files are open; their reads then fail.
  @Override
  public void close() throws IOException {
    try {
      remove(record);
    } finally {
      while (!resources.isEmpty()) {
        resources.pop().close();
      }
    }
  }

  private static TemporaryMount create(Step step) throws IOException {
    var mount = new TemporaryMount();
    try {
      step.run(mount);
      return mount;
    } catch (IOException | RuntimeException e) {
      try (mount) {
        throw e;
      }
    }
  }

  /// Returns the address of a server for the device.
  private String serve(BlockDevice device) throws IOException {
    var server = TemporaryNbdServer.start(device, record.resolve("nbd.sock"));
    resources.push(server);
    return server.address();
  }

  private Attachment attachment(
      String name, String address, Attachment.Purpose purpose, @Nullable Decryption decryption)
      throws IOException {
    var attachment =
        Attachment.of(
            record.toString(),
            name,
            null,
            Optional.of(record),
            purpose,
            new VolumeSource(address, true));
    return decryption == null ? attachment : attachment.decrypted(decryption);
  }

  /// The file system's author controls the modes of its files.
  private void mount(String name, Partition partition, @Nullable Path mountPoint)
      throws IOException {
    directory = mountPoint == null ? directory : mountPoint;
    VolumeMounter.mount(
        attachment(
            name,
            serve(partition.device()),
            Attachment.Purpose.MANAGED_MOUNT,
            partition.decryption()),
        VolumeMounter.canonical(directory),
        List.of("nosuid", "nodev"),
        device -> supportedType(name, device),
        _ -> {});
  }

  private static String supportedType(String name, Path device) throws IOException {
    var type = FILE_SYSTEMS.probe(device).orElse("no file system");
    if (!FILE_SYSTEM_TYPES.contains(type)) {
      throw new StorageException.InvalidArgument(
          "%s contains %s, which Lumeo cannot mount".formatted(name, HumanFormat.sanitize(type)));
    }
    return type;
  }

  /// Removes what killed processes have left.
  public static void removeLeftovers() throws IOException {
    try (var records = Files.list(Files.createDirectories(RECORDS))) {
      for (var other : records.toList()) {
        var pid = String.valueOf(other.getFileName()).split("-", 2)[0];
        if (pid.matches("\\d{1,9}") && ProcessHandle.of(Long.parseLong(pid)).isEmpty()) {
          DEVICES.abort(other.toString());
          remove(other);
        }
      }
    }
  }

  /// A device that is still in use loses its server, and a later call removes it.
  private static void remove(Path record) throws IOException {
    var device = DEVICES.device(record.toString());
    for (var mount :
        device.isEmpty() ? List.<MountEntry>of() : MountTable.read().of(device.get())) {
      FILE_SYSTEMS.unmountLazily(mount.target());
    }
    try {
      DEVICES.detach(record.toString());
    } catch (StorageException.Busy _) {
      DEVICES.abort(record.toString());
      return;
    }
    for (var file : List.of(record.resolve("mount"), record.resolve("nbd.sock"), record)) {
      Files.deleteIfExists(file);
    }
  }
}
