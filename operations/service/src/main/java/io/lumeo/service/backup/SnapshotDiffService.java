package io.lumeo.service.backup;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.Utf8Text;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.host.TemporaryMount;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.vm.RangeChannelDevice;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.RbdAddress;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Lists the files or blocks that differ between snapshots, backups and volumes.
///
/// @param passwordFile for a backup; see [RepositoryOptions]
public record SnapshotDiffService(
    LocalServiceContext context, @Nullable Path passwordFile, @Nullable String passwordCommand) {
  /// How a file differs.
  public enum ChangeKind {
    ADDED,
    CHANGED,
    DELETED
  }

  /// A file that differs.
  ///
  /// @param path from the root of its file system, after `N:` in partition N; that of a directory
  ///   ends with a slash
  public record FileChange(ChangeKind change, String path) {}

  /// A path keeps a name's bytes even if they are not valid UTF-8.
  private record FileKey(int partition, Path path, boolean isDirectory) {
    @Override
    public String toString() {
      return (partition == 0 ? "/" : partition + ":/")
          + Utf8Text.display(path)
          + (isDirectory ? "/" : "");
    }
  }

  private interface Comparison<T> {
    T with(StorageAddress target) throws IOException;
  }

  /// Lists the ranges that differ between two snapshots on one system, from their mappings.
  ///
  /// @param to a snapshot or volume; null for the volume of `from`
  /// @throws IOException if either does not exist, or the system cannot compare them, or if they
  ///   are backups, or on different systems
  public List<ChangedExtent> blocks(StorageAddress from, @Nullable StorageAddress to)
      throws IOException {
    if (isRepository(from.system()) || (to != null && isRepository(to.system()))) {
      throw new StorageException.InvalidArgument("backups can be compared only by their files");
    }
    if (to != null) {
      VolumeLookup.requireSameSystem(from, to);
    }
    // Resolved now, because a temporary snapshot would become 'latest'.
    var base =
        context.read(
            from,
            (_, names) -> new StorageAddress(from.system(), names.snapshot(from.path()).uuid()));
    return compare(
        to == null ? volumeOf(from) : new StorageAddress(from.system(), to.path()),
        target -> blocksOf(target, base));
  }

  /// Lists the ranges in which a snapshot differs from a base.
  ///
  /// @param base a snapshot; null for an empty volume
  /// @throws IOException if either does not exist, or the system cannot compare them, or if they
  ///   are on different systems
  public List<ChangedExtent> blocksOf(StorageAddress snapshot, @Nullable StorageAddress base)
      throws IOException {
    if (base != null) {
      VolumeLookup.requireSameSystem(snapshot, base);
    }
    return new SnapshotService(context).changes(snapshot, base == null ? null : base.path());
  }

  /// Lists the files that differ. Mounts each side in turn, which requires root, and reads no
  /// file's content. A file has changed if its inode, size, mode, owner, modification time or
  /// change time has; a directory only by its mode or owner.
  ///
  /// @param from a snapshot, or `REPOSITORY:BACKUP`
  /// @param to the same, or a volume; null for the volume of `from`
  /// @return sorted by path
  /// @throws IOException if either does not exist or cannot be read, or if the caller is not root,
  ///   or either has no file system that can be mounted
  public List<FileChange> files(StorageAddress from, @Nullable StorageAddress to)
      throws IOException {
    AttachmentService.requireRoot();
    context.requester().stop().arm();
    var target = to == null ? volumeOf(from) : to;
    var before = list(from);
    var changes = new ArrayList<FileChange>();
    compare(target, this::list)
        .forEach((file, state) -> {
          var earlier = before.remove(file);
          if (!state.equals(earlier)) {
            changes.add(
                new FileChange(
                    earlier == null ? ChangeKind.ADDED : ChangeKind.CHANGED, file.toString()));
          }
        });
    before
        .keySet()
        .forEach(file -> changes.add(new FileChange(ChangeKind.DELETED, file.toString())));
    changes.sort(Comparator.comparing(FileChange::path));
    return changes;
  }

  private StorageAddress volumeOf(StorageAddress snapshot) throws IOException {
    if (isRepository(snapshot.system())) {
      throw new StorageException.InvalidArgument(
          "%s is a backup; also specify the volume, snapshot or backup to compare it with"
              .formatted(snapshot));
    }
    return context.read(
        snapshot,
        (_, names) ->
            new StorageAddress(
                snapshot.system(), names.origin(names.snapshot(snapshot.path())).uuid()));
  }

  /// A volume may be written meanwhile, so a temporary snapshot takes its place. If this process is
  /// killed, the next comparison deletes that snapshot.
  private <T> T compare(StorageAddress target, Comparison<T> comparison) throws IOException {
    if (isRepository(target.system())
        || context.read(target, (_, names) -> names.volumeOrSnapshot(target.path()).isSnapshot())) {
      return comparison.with(target);
    }
    context.requester().stop().arm();
    var volume = ResolvedSnapshot.find(context, VolumeLookup.volume(target));
    var changes = context.changes(volume.configuration());
    var author = context.author();
    var snapshots =
        new TransferSnapshots(
            context, volume, "diff", (system, change) -> changes.change(system, author, change));
    try (var _ = snapshots.lock(context.stateDirectory(volume.names().system()))) {
      try {
        var taken = snapshots.take(new ArrayList<>());
        return comparison.with(
            new StorageAddress(target.system(), taken.names().address(taken.snapshot()).path()));
      } finally {
        snapshots.delete(_ -> true);
      }
    }
  }

  private Map<FileKey, String> list(StorageAddress address) throws IOException {
    var files = new HashMap<FileKey, String>();
    BackupAccessService.ImageAction action =
        (device, sectorBytes) -> list(address.toString(), device, sectorBytes, files);
    if (isRepository(address.system())) {
      var options =
          new RepositoryOptions(address.system(), passwordFile, passwordCommand, null, false);
      new BackupAccessService(context, options, BackupAccessService.DEFAULT_CACHE_BYTES)
          .withImage(address.path(), action);
    } else {
      withSnapshot(ResolvedSnapshot.find(context, VolumeLookup.snapshot(address)), action);
    }
    return files;
  }

  private boolean isRepository(String system) throws IOException {
    return (!system.isEmpty()
            && context
                .findConfiguration("")
                .filter(all -> all.hosts().stream().noneMatch(host -> host.name().equals(system)))
                .stream()
                .flatMap(all -> all.allRepositories().stream())
                .anyMatch(named -> named.name().equals(system)))
        || ObjectStores.isRemote(system)
        || StorageAddress.directoryOf(system)
            .filter(directory ->
                Files.isDirectory(directory.resolve("keys"))
                    && Files.isRegularFile(directory.resolve("config")))
            .isPresent();
  }

  /// Ceph streams an image from its start for every backward seek, so QEMU reads that instead.
  static void withSnapshot(ResolvedSnapshot found, BackupAccessService.ImageAction action)
      throws IOException {
    SnapshotCopyRun.checkReadable(found.host());
    var system = found.host().system();
    var snapshot = found.snapshot();
    int sectorBytes = SectorSizes.ofContent(system, snapshot);
    var address = snapshot.attributes().address();
    if (address != null && RbdAddress.parse(address).isPresent()) {
      try (var attachment = TemporaryMount.attach(address);
          var device = FileDevice.open(attachment.device(), FileDevice.AccessMode.READ_ONLY)) {
        action.run(device, sectorBytes);
      }
      return;
    }
    var whole = List.of(new VolumeRange(0, snapshot.sizeBytes()));
    try (var channel = system.data().open(snapshot.uuid(), whole, false)) {
      var device = new RangeChannelDevice(channel, whole, _ -> {});
      try {
        action.run(device, sectorBytes);
      } finally {
        device.rethrowFailure();
      }
    }
  }

  private void list(String name, BlockDevice device, int sectorBytes, Map<FileKey, String> files)
      throws IOException {
    var partitions = TemporaryMount.partitions(device, name, sectorBytes, null);
    int skipped = 0;
    for (var partition : partitions.entrySet()) {
      int number = partition.getKey();
      try (var mount =
          TemporaryMount.open(
              partition.getValue(),
              number == 0 ? name : "partition %d of %s".formatted(number, name),
              null)) {
        walk(mount.directory(), number, files);
      } catch (StorageException.InvalidArgument noFileSystem) {
        if (++skipped == partitions.size()) {
          throw noFileSystem;
        }
        context.warn("skipped: " + noFileSystem.getMessage());
      }
    }
  }

  private void walk(Path root, int partition, Map<FileKey, String> files) throws IOException {
    try (var paths = Files.walk(root)) {
      for (var each = paths.skip(1).iterator(); each.hasNext(); ) {
        if (context.requester().stop().isRequested()) {
          throw new InterruptedIOException("interrupted");
        }
        var path = each.next();
        boolean isDirectory = Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
        var attributes =
            Files.readAttributes(
                path,
                isDirectory
                    ? "unix:mode,uid,gid"
                    : "unix:mode,uid,gid,ino,size,lastModifiedTime,ctime",
                LinkOption.NOFOLLOW_LINKS);
        files.put(
            new FileKey(partition, root.relativize(path), isDirectory),
            new TreeMap<>(attributes).values().toString());
      }
    } catch (UncheckedIOException e) {
      throw new StorageException.Unavailable("cannot list the files: " + e.getMessage(), e);
    }
  }
}
