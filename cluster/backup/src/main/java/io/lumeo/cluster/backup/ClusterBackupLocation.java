package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A directory or `s3://BUCKET/PREFIX` that holds backups, or one backup in it. Not thread-safe.
public final class ClusterBackupLocation implements Closeable {
  private record BackupId(ClusterBackupKind kind, String name) {}

  private final ClusterBackupStore store;
  private final @Nullable BackupId selected;

  private ClusterBackupLocation(ClusterBackupStore store, @Nullable BackupId selected) {
    this.store = store;
    this.selected = selected;
  }

  /// Parses a location without any network access.
  ///
  /// @param environment provides the `AWS_*` variables
  /// @throws StorageException if the URL is malformed or a variable is missing
  public static ClusterBackupLocation of(
      String text, Function<String, Optional<String>> environment) throws IOException {
    if (!BucketUrl.hasScheme(text)) {
      return of(Path.of(text));
    }
    int slash = text.lastIndexOf('/');
    var name = text.substring(slash + 1);
    var kind = Arrays.stream(ClusterBackupKind.values()).filter(it -> it.isName(name)).findAny();
    return new ClusterBackupLocation(
        S3BackupStore.open(kind.isEmpty() ? text : text.substring(0, slash), environment),
        kind.map(it -> new BackupId(it, name)).orElse(null));
  }

  /// A local backup is recognized by its content, since it may have been renamed.
  private static ClusterBackupLocation of(Path path) {
    boolean isData = Files.exists(path.resolve(DataBackupReader.CHECKSUM_FILE));
    if (!isData && !Files.isRegularFile(path)) {
      return new ClusterBackupLocation(new LocalBackupStore(path), null);
    }
    return new ClusterBackupLocation(
        new LocalBackupStore(path.resolveSibling("")),
        new BackupId(
            isData ? ClusterBackupKind.DATA : ClusterBackupKind.METADATA,
            String.valueOf(path.getFileName())));
  }

  /// Creates a backup atomically and durably.
  ///
  /// @throws io.lumeo.cluster.protocol.ClusterException `REFUSED` while another data backup is
  ///   running, `BUSY` if a volume cannot be flushed
  /// @throws StorageException.Failed if an extent is unreadable, unless it is a fragment that the
  ///   rest of its stripe can rebuild
  public ClusterBackupSummary create(
      ClusterBackupKind kind, ClusterAdminClient admin, ProgressMonitor progress)
      throws IOException {
    requireNotABackup();
    return switch (kind) {
      case METADATA -> MasterMetadataArchive.create(admin, store);
      case DATA -> DataBackupWriter.create(admin, store, progress);
    };
  }

  /// Writes the given state as a metadata archive.
  ///
  /// @throws StorageException.InvalidArgument if this location is a single backup or file
  public ClusterBackupSummary write(MasterBackupContents saved) throws IOException {
    requireNotABackup();
    return MasterMetadataArchive.write(saved, store);
  }

  private void requireNotABackup() throws StorageException {
    if (selected != null) {
      throw new StorageException.InvalidArgument(
          "%s is a single backup or file; specify the directory that holds the backups"
              .formatted(this));
    }
  }

  /// Deletes the backups of a kind that are dated before `before`, except the latest.
  ///
  /// @throws IOException if they cannot be listed or deleted
  public void expire(ClusterBackupKind kind, Instant before, ProgressMonitor progress)
      throws IOException {
    var oldest = kind.nameAt(before.isBefore(Instant.EPOCH) ? Instant.EPOCH : before);
    var expired =
        kind.listNewestFirst(store).stream().skip(1).filter(name -> name.compareTo(oldest) < 0);
    store.delete(kind, expired.toList(), progress);
  }

  /// Opens the selected data backup, or else the latest. It is readable until this location is
  /// closed.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if its manifest is damaged
  public DataBackupReader openData() throws IOException {
    var backup = selected != null ? Optional.of(selected) : latest(ClusterBackupKind.DATA);
    return new DataBackupReader(
        store,
        backup
            .filter(it -> it.kind() == ClusterBackupKind.DATA)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "%s has no data backup".formatted(this),
                    RemedyAction.BACK_UP_CLUSTER_DATA
                        .of()
                        .withInstruction("create one with '{command}'")))
            .name());
  }

  /// Reads the masters' state from the backup that is named; else from the latest archive; else
  /// from the latest backup of the data.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if it fails its checksums
  public MasterBackupContents readMetadata() throws IOException {
    var backup = selected != null ? Optional.of(selected) : latest(ClusterBackupKind.METADATA);
    if (backup.isEmpty()) {
      backup = latest(ClusterBackupKind.DATA);
    }
    var found =
        backup.orElseThrow(() ->
            new StorageException.NotFound(
                "%s has no backup".formatted(this),
                RemedyAction.BACK_UP_MASTERS
                    .of()
                    .withInstruction("specify the location that was used with '{command}'")));
    return switch (found.kind()) {
      case METADATA ->
          MasterMetadataArchive.unpack(
              store.readArchive(found.name()), store.locationOf(found.name()));
      case DATA -> new DataBackupReader(store, found.name()).metadata();
    };
  }

  @Override
  public void close() throws IOException {
    store.close();
  }

  /// Returns the path or URL, without secrets.
  @Override
  public String toString() {
    return selected == null ? store.location() : store.locationOf(selected.name());
  }

  private Optional<BackupId> latest(ClusterBackupKind kind) throws IOException {
    return kind.listNewestFirst(store).stream().findFirst().map(name -> new BackupId(kind, name));
  }
}
