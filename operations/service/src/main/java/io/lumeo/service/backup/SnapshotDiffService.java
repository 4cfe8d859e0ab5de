package io.lumeo.service.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.Utf8Text;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.host.image.MountableImage;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.VolumeRange;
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
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Lists the files or blocks that differ between snapshots, backups and volumes.
///
/// @param passwordFile for a backup; see [RepositoryOptions]
public record SnapshotDiffService(
    ServiceContext context, @Nullable Path passwordFile, @Nullable String passwordCommand) {
  private static final Comparator<VolumeRange> BY_OFFSET =
      Comparator.comparingLong(VolumeRange::offset);

  /// How a file differs.
  public enum ChangeKind {
    ADDED,
    CHANGED,
    DELETED,
    RENAMED
  }

  /// A file that differs.
  ///
  /// @param path from the root of its file system, after `N:` in partition N; that of a directory
  ///   ends with a slash
  /// @param oldPath null unless it was renamed
  public record FileChange(
      ChangeKind change, String path, @JsonInclude(NON_NULL) @Nullable String oldPath) {}

  /// What is compared of a file.
  ///
  /// @param identity the attributes that a rename leaves; empty for a directory
  private record FileState(String identity, String attributes) {}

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
  /// change time has; a directory only by its mode or owner. A partition of two snapshots is
  /// skipped if their mappings of it are equal.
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
    // Resolved now, because a temporary snapshot would become 'latest'.
    var base = snapshotAt(from);
    return compare(target, newer -> files(from, base, newer));
  }

  /// Like [#files], but `to` cannot be a volume, so it changes nothing.
  public List<FileChange> filesOfSnapshots(StorageAddress from, StorageAddress to)
      throws IOException {
    AttachmentService.requireRoot();
    return files(from, snapshotAt(from), to);
  }

  private List<FileChange> files(
      StorageAddress from, Optional<SnapshotImageReader> base, StorageAddress to)
      throws IOException {
    var snapshot = snapshotAt(to);
    var changed = snapshot.flatMap(it -> base.flatMap(it::rangesChangedSince));
    if (changed.filter(List::isEmpty).isPresent()) {
      return List.of();
    }
    try (var mounter = ImageMounter.start()) {
      return changes(list(mounter, from, base, changed), list(mounter, to, snapshot, changed));
    }
  }

  private static List<FileChange> changes(
      Map<FileKey, FileState> before, Map<FileKey, FileState> after) {
    var deleted = new HashMap<>(before);
    deleted.keySet().removeAll(after.keySet());
    var deletedByIdentity = new HashMap<String, FileKey>();
    deleted.forEach((file, state) -> deletedByIdentity.put(state.identity, file));
    var changes = new ArrayList<FileChange>();
    after.forEach((file, state) -> {
      var earlier = before.get(file);
      var old =
          earlier == null && !file.isDirectory ? deletedByIdentity.remove(state.identity) : null;
      if (old != null) {
        deleted.remove(old);
        changes.add(new FileChange(ChangeKind.RENAMED, file.toString(), old.toString()));
      } else if (!state.equals(earlier)) {
        changes.add(
            new FileChange(
                earlier == null ? ChangeKind.ADDED : ChangeKind.CHANGED, file.toString(), null));
      }
    });
    deleted
        .keySet()
        .forEach(file -> changes.add(new FileChange(ChangeKind.DELETED, file.toString(), null)));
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

  /// Empty for a backup.
  private Optional<SnapshotImageReader> snapshotAt(StorageAddress address) throws IOException {
    return isRepository(address.system())
        ? Optional.empty()
        : Optional.of(
            SnapshotImageReader.of(ResolvedSnapshot.find(context, VolumeLookup.snapshot(address))));
  }

  private boolean isRepository(String system) throws IOException {
    return BackupImageReader.isRepository(context, system);
  }

  /// @param changed the ranges in which the two sides may differ; empty if unknown
  private Map<FileKey, FileState> list(
      ImageMounter mounter,
      StorageAddress address,
      Optional<SnapshotImageReader> snapshot,
      Optional<List<VolumeRange>> changed)
      throws IOException {
    if (snapshot.isPresent()) {
      return snapshot.get().withImage(mounter, null, _ -> {}, image -> list(image, changed));
    }
    var options =
        new RepositoryOptions(address.system(), passwordFile, passwordCommand, null, false);
    try (var reader = new BackupImageReader(context, options)) {
      return reader.withImage(
          mounter, reader.select(address.path()), null, image -> list(image, changed));
    }
  }

  private Map<FileKey, FileState> list(MountableImage image, Optional<List<VolumeRange>> changed)
      throws IOException {
    var partitions = image.distinctPartitions();
    if (partitions.stream().noneMatch(MountableImage.Partition::isReadable)) {
      throw new StorageException.InvalidArgument(image.whyUnreadable(partitions.getLast()));
    }
    var comparable =
        image.partitions().stream().map(MountableImage.Partition::range).sorted(BY_OFFSET).toList();
    // Otherwise the partition table may differ, and the two sides would skip different partitions.
    var withinPartitions =
        changed.filter(ranges -> VolumeRange.subtract(ranges, comparable).isEmpty());
    var files = new HashMap<FileKey, FileState>();
    for (var partition : partitions) {
      if (!partition.isReadable()) {
        context.warn("skipped: " + image.whyUnreadable(partition));
      } else if (partition.isLvm() // its volumes may extend to other partitions
          || withinPartitions
              .filter(ranges -> VolumeRange.intersect(ranges, List.of(partition.range())).isEmpty())
              .isEmpty()) {
        walk(image.root(partition), partition.number(), files);
      }
    }
    return files;
  }

  private void walk(Path root, int partition, Map<FileKey, FileState> files) throws IOException {
    try (var paths = Files.walk(root)) {
      for (var each = paths.skip(1).iterator(); each.hasNext(); ) {
        if (context.requester().stop().isRequested()) {
          throw new InterruptedIOException("interrupted");
        }
        var path = each.next();
        var found =
            Files.readAttributes(
                path,
                "unix:isDirectory,mode,uid,gid,ino,size,lastModifiedTime,ctime",
                LinkOption.NOFOLLOW_LINKS);
        boolean isDirectory = Boolean.TRUE.equals(found.get("isDirectory"));
        var owner = "%s %s %s".formatted(found.get("mode"), found.get("uid"), found.get("gid"));
        files.put(
            new FileKey(partition, root.relativize(path), isDirectory),
            isDirectory
                ? new FileState("", owner)
                : new FileState(
                    "%d %s %s %s"
                        .formatted(
                            partition,
                            found.get("ino"),
                            found.get("size"),
                            found.get("lastModifiedTime")),
                    owner + " " + found.get("ctime")));
      }
    } catch (UncheckedIOException e) {
      throw new StorageException.Unavailable("cannot list the files: " + e.getMessage(), e);
    }
  }
}
