package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.common.Progress;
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

/// A directory or `s3://BUCKET/PREFIX` with backups, or one backup there. For one thread.
public final class BackupPlace implements Closeable {
  private record Named(BackupKind kind, String name) {}

  private final BackupStore store;
  private final @Nullable Named named;

  private BackupPlace(BackupStore store, @Nullable Named named) {
    this.store = store;
    this.named = named;
  }

  /// The place that a user has named; nothing is sent yet.
  ///
  /// @param environment has the `AWS_*` variables
  /// @throws StorageException if it is a malformed URL, or a variable is missing
  public static BackupPlace of(String text, Function<String, Optional<String>> environment)
      throws IOException {
    if (!BucketUrl.isMeant(text)) {
      return of(Path.of(text));
    }
    int slash = text.lastIndexOf('/');
    var name = text.substring(slash + 1);
    var kind = Arrays.stream(BackupKind.values()).filter(it -> it.isName(name)).findAny();
    return new BackupPlace(
        BucketStore.open(kind.isEmpty() ? text : text.substring(0, slash), environment),
        kind.map(it -> new Named(it, name)).orElse(null));
  }

  /// On a disk a backup may have been given another name.
  private static BackupPlace of(Path path) {
    boolean isData = Files.exists(path.resolve(DataBackup.SUMS));
    if (!isData && !Files.isRegularFile(path)) {
      return new BackupPlace(new DirectoryStore(path), null);
    }
    return new BackupPlace(
        new DirectoryStore(path.resolveSibling("")),
        new Named(
            isData ? BackupKind.DATA : BackupKind.METADATA, String.valueOf(path.getFileName())));
  }

  /// Takes a backup. It appears whole and durable, or not at all.
  ///
  /// @throws io.lumeo.cluster.protocol.ClusterException `REFUSED` while another of the data is
  ///   taken, `BUSY` if a volume cannot be flushed
  /// @throws StorageException.Failed if no datanode can give an extent, unless it is a fragment and
  ///   enough others of its stripe are there
  public BackupSummary take(BackupKind kind, AdminClient admin, Progress progress)
      throws IOException {
    requireNotABackup();
    return switch (kind) {
      case METADATA -> MetadataArchive.take(admin, store);
      case DATA -> DataBackupWriter.take(admin, store, progress);
    };
  }

  /// Writes a state as an archive, as [#take] does with the leader's.
  public BackupSummary write(SavedMetadata saved) throws IOException {
    requireNotABackup();
    return MetadataArchive.write(saved, store);
  }

  private void requireNotABackup() throws StorageException {
    if (named != null) {
      throw new StorageException.InvalidArgument(
          "%s is a backup or another file; name the place of the backups".formatted(this));
    }
  }

  /// Deletes the backups of a kind whose names have an earlier time, but never the latest.
  public void expire(BackupKind kind, Instant before, Progress progress) throws IOException {
    var oldest = kind.nameAt(before.isBefore(Instant.EPOCH) ? Instant.EPOCH : before);
    var expired =
        kind.latestFirst(store).stream().skip(1).filter(name -> name.compareTo(oldest) < 0);
    store.delete(kind, expired.toList(), progress);
  }

  /// Opens the backup of the data that is named, or the latest. It can be read until this is
  /// closed.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if its manifest is
  public DataBackup data() throws IOException {
    var backup = named != null ? Optional.of(named) : latest(BackupKind.DATA);
    return new DataBackup(
        store,
        backup
            .filter(it -> it.kind() == BackupKind.DATA)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "%s has no backup of the data".formatted(this),
                    RemedyAction.BACK_UP_CLUSTER_DATA
                        .of()
                        .withInstruction("take one with '{command}'")))
            .name());
  }

  /// Reads the masters' state from the backup that is named; else from the latest archive; else
  /// from the latest backup of the data.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if it fails its checksums
  public SavedMetadata metadata() throws IOException {
    var backup = named != null ? Optional.of(named) : latest(BackupKind.METADATA);
    if (backup.isEmpty()) {
      backup = latest(BackupKind.DATA);
    }
    var found =
        backup.orElseThrow(() ->
            new StorageException.NotFound(
                "%s has no backup".formatted(this),
                RemedyAction.BACK_UP_MASTERS
                    .of()
                    .withInstruction("name the place that '{command}' was given")));
    return switch (found.kind()) {
      case METADATA ->
          MetadataArchive.unpack(store.archive(found.name()), store.placeOf(found.name()));
      case DATA -> new DataBackup(store, found.name()).metadata();
    };
  }

  @Override
  public void close() throws IOException {
    store.close();
  }

  /// What people call it. It has no secret.
  @Override
  public String toString() {
    return named == null ? store.place() : store.placeOf(named.name());
  }

  private Optional<Named> latest(BackupKind kind) throws IOException {
    return kind.latestFirst(store).stream().findFirst().map(name -> new Named(kind, name));
  }
}
