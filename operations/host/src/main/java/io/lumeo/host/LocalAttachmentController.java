package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.BoundedProbes;
import io.lumeo.filesystem.FrozenFileSystem;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.SpaceUsage;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The [AttachmentController] that acts with the privileges of this process.
public record LocalAttachmentController(DeviceAttacher devices) implements AttachmentController {
  public static final LocalAttachmentController SYSTEM =
      new LocalAttachmentController(DeviceAttacher.SYSTEM);

  private static final Duration FREEZE_TIMEOUT = Duration.ofMinutes(1);

  /// Measuring a mount needs no I/O on most kernels, but its path may lead through a file system
  /// that hangs.
  private static final BoundedProbes MOUNT_PROBES = new BoundedProbes(Duration.ofSeconds(3));

  @Override
  public List<AttachmentStatus> list(Predicate<Attachment> selected) throws IOException {
    var attached = devices.list(selected);
    if (attached.isEmpty()) {
      return List.of();
    }
    var table = MountTable.read();
    var all = new ArrayList<AttachmentStatus>();
    for (var entry : attached.entrySet()) {
      try {
        all.add(status(entry.getKey(), entry.getValue(), table));
      } catch (NoSuchFileException _) {
        // It has just been detached.
      }
    }
    return all;
  }

  /// The attachment with this ID, if it has a device.
  public Optional<AttachmentStatus> find(String id) throws IOException {
    return list(attachment -> attachment.id().equals(id)).stream().findFirst();
  }

  private AttachmentStatus status(Attachment attachment, Path device, MountTable table)
      throws IOException {
    boolean isRoot = TrustedDirectory.callerIsRoot();
    var mounts = table.of(device);
    if (mounts.isEmpty()) {
      return new AttachmentStatus(attachment, device.toString(), null, isRoot, null);
    }
    var tools = devices.fileSystems();
    var first = mounts.getFirst();
    var reachable = Optional.of(first).filter(mount -> isReachable(mount, table));
    var problem =
        reachable
            .flatMap(mount -> probe(mount, () -> tools.failure(mount)))
            .or(first::failure)
            .orElse(null);
    var state =
        FileSystemInfo.MountState.of(mounts.stream().allMatch(MountEntry::readOnly), problem);
    if (problem == null && devices.isAborted(attachment)) {
      problem = DeviceAttacher.ABORTED;
      state = FileSystemInfo.MountState.FAILED;
    }
    if (problem == null && isRoot && devices.hasLostProxy(attachment)) {
      problem = DeviceAttacher.PROXY_EXITED;
      state =
          !devices.stack(attachment).canResume()
              ? FileSystemInfo.MountState.FAILED
              : FileSystemInfo.MountState.WAITING;
    }
    // As in `df`: blocks reserved for root are neither used nor available.
    var usage =
        reachable
            .flatMap(mount -> probe(mount, () -> tools.space(mount.target())))
            .map(space ->
                new SpaceUsage(space.usedBytes() + space.availableBytes(), space.usedBytes()));
    var fileSystem =
        new FileSystemInfo(
            first.type(),
            null,
            first.target(),
            problem == null ? usage.orElse(null) : null,
            null,
            mounts.stream().map(MountEntry::target).distinct().toList(),
            state,
            problem);
    return new AttachmentStatus(
        attachment,
        device.toString(),
        fileSystem,
        isRoot,
        tools.growthObstacle(first.type()).orElse(null));
  }

  private static <T> Optional<T> probe(MountEntry mount, Supplier<Optional<T>> query) {
    return MOUNT_PROBES.ask(mount, query).orElse(Optional.empty());
  }

  @Override
  public Closeable freeze(String id) throws IOException {
    var device = device(id);
    var mountPoint = pathInAnyNamespace(device);

    if (mountPoint.isEmpty()) {
      flush(device.toString());
      throw new StorageException.Unsupported("no file system is mounted directly from " + device);
    }
    if (!TrustedDirectory.callerIsRoot()) {
      flush("-f", mountPoint.get().toString());
      throw new StorageException.Denied(
          "its files were flushed, but freezing needs the root helper, which is not running for this user; use sudo, which also starts it");
    }
    if (MountTable.read().of(device).stream().anyMatch(mount -> mount.type().equals("btrfs"))) {
      flush("-f", mountPoint.get().toString()); // its directories do not show their device
      throw new StorageException.Unsupported(
          "its files were flushed, but Lumeo does not freeze Btrfs");
    }
    return FrozenFileSystem.freeze(
            mountPoint.get(),
            SysfsBlockDevice.of(device).number(),
            devices.freezeLock(id),
            FREEZE_TIMEOUT)
        ::thaw;
  }

  /// Thaws the file system of an attachment if the process that froze it was killed.
  void thawIfAbandoned(String id, Path device) throws IOException {
    var lock = devices.freezeLock(id);
    var mountPoint =
        FrozenFileSystem.isMarked(lock) ? pathInAnyNamespace(device) : Optional.<Path>empty();
    if (mountPoint.isPresent()) {
      FrozenFileSystem.thawIfAbandoned(
          mountPoint.get(), SysfsBlockDevice.of(device).number(), lock);
    }
  }

  /// As [#thawIfAbandoned], for all attachments.
  public void thawAbandoned() throws IOException {
    for (var entry :
        devices.list(it -> FrozenFileSystem.isMarked(devices.freezeLock(it.id()))).entrySet()) {
      thawIfAbandoned(entry.getKey().id(), entry.getValue());
    }
  }

  @Override
  public void grow(String id, long sizeBytes, boolean fileSystem) throws IOException {
    var device = device(id);
    devices.grow(id, sizeBytes);
    var mount = writableMount(device);
    if (fileSystem && mount.isPresent()) {
      devices.fileSystems().grow(device, mount.get(), devices.directory(id));
    }
  }

  @Override
  public void trim(String id) throws IOException {
    var device = device(id);
    devices
        .fileSystems()
        .trim(
            device,
            writableMount(device)
                .orElseThrow(() ->
                    new StorageException.Unsupported(
                        "%s has no reachable writable mount; mount it first".formatted(device))),
            devices.directory(id));
  }

  private Path device(String id) throws IOException {
    return devices
        .device(id)
        .orElseThrow(() -> new StorageException.NotFound("the volume is no longer attached"));
  }

  private static Optional<MountEntry> writableMount(Path device) throws IOException {
    var table = MountTable.read();
    return table.of(device).stream()
        .filter(mount -> !mount.readOnly() && isReachable(mount, table))
        .findFirst();
  }

  private static boolean isReachable(MountEntry mount, MountTable table) {
    return table.at(mount.target()).equals(Optional.of(mount));
  }

  /// A container may have the only mount.
  private static Optional<Path> pathInAnyNamespace(Path device) throws IOException {
    var own = MountTable.read();
    var tables =
        own.of(device).isEmpty() ? MountTable.readOtherNamespaces() : Map.of(Path.of("/"), own);
    for (var table : tables.entrySet()) {
      for (var mount : table.getValue().of(device)) {
        var path = Path.of(table.getKey().toString(), mount.target());
        if (!Files.isRegularFile(path)) {
          return Optional.of(path);
        }
      }
    }
    return Optional.empty();
  }

  /// Has a timeout, because writes to a full pool may wait without limit.
  private static void flush(String... arguments) throws IOException {
    try {
      var result =
          LocalCommandRunner.direct()
              .run(HostCommand.of("sync", arguments).withTimeout(FREEZE_TIMEOUT));
      if (!result.succeeded()) {
        throw new IOException("its cached writes could not be flushed: " + result.errorLine());
      }
    } catch (HostCommandException e) {
      throw new IOException(e.getMessage(), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }
}
