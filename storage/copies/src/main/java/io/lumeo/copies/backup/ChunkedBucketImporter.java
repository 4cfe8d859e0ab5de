package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.storage.content.VolumeRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/// Converts the backups that release 0.1.0 wrote to a bucket. It changes nothing there, and an
/// import can be repeated. Not thread-safe.
public final class ChunkedBucketImporter {
  private final ChunkedBucketReader bucket;
  private final ProgressMonitor progress;

  public ChunkedBucketImporter(ObjectStore store, ProgressMonitor progress) {
    this.bucket = new ChunkedBucketReader(store);
    this.progress = progress;
  }

  /// Lists the backups of volumes that are not in the trash, for [#importVolume].
  public List<String> volumeBackups() throws StorageException {
    return bucket.manifestKeys();
  }

  /// Lists the data backups of a cluster, for [#importCluster].
  public List<String> clusterBackups() throws StorageException {
    return bucket.directoryNames();
  }

  /// Adds the backup of a volume to a repository.
  ///
  /// @throws StorageException.Damaged if one of its objects is missing or damaged
  public VolumeBackup importVolume(String key, ResticRepository repository)
      throws StorageException {
    var manifest = bucket.manifest(key);
    var layout = ImageLayout.of(manifest.sizeBytes());
    layout.requireHeap();
    try (var writer = SnapshotWriter.open(repository, progress)) {
      var slots = new SlotAssembler(new SlotTable(layout), writer);
      bucket.readBlocks(manifest, slots::add);
      slots.flush();
      writer.awaitIds();
      var table = slots.table;
      var volume = VolumeBackup.sanitizeName(manifest.volume());
      var metadata =
          new ImageMetadata(
              ImageMetadata.FORMAT,
              layout.sizeBytes(),
              layout.blobBytes(),
              manifest.sectorBytes(),
              null,
              null,
              null);
      var saved =
          writer.commit(
              writer.saveTree(
                  BackupImage.saveFiles(writer, volume, table, metadata), manifest.takenAt()),
              manifest.takenAt(),
              ResticRepository.localHost(),
              "/" + volume + BackupImage.SUFFIX,
              List.of(
                  "lumeo",
                  VolumeBackup.VOLUME + "=" + volume,
                  VolumeBackup.SNAPSHOT + "=" + VolumeBackup.sanitizeName(manifest.snapshot()),
                  VolumeBackup.VOLUME_UUID + "=" + manifest.volumeUuid(),
                  VolumeBackup.SNAPSHOT_UUID + "=" + manifest.snapshotUuid(),
                  VolumeBackup.SIZE + "=" + layout.sizeBytes(),
                  VolumeBackup.DATA
                      + "="
                      + VolumeRange.totalBytes(layout.rangesOf(table.dataSlots()))));
      return VolumeBackup.of(saved)
          .orElseThrow(() -> new StorageException.Damaged(key + " has an invalid UUID"));
    }
  }

  /// Writes the data backup of a cluster to `directory/name`, unless that exists. It appears
  /// atomically, and is private because it has the cluster's secrets.
  ///
  /// @throws StorageException.Damaged if one of its objects is missing or damaged
  public Path importCluster(String name, Path directory) throws IOException {
    var target = directory.resolve(name);
    if (Files.exists(target)) {
      return target;
    }
    var files = bucket.files(name);
    TrustedDirectory.openOrCreateForOwner(directory).close();
    var staging =
        Files.createDirectories(
            directory.resolve(".import-" + name),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    int done = 0;
    for (var file : files.entrySet()) {
      progress.report("import", done++, files.size());
      download(file.getValue(), staging.resolve(file.getKey()));
    }
    return Files.move(staging, target);
  }

  private void download(List<String> pieces, Path file) throws IOException {
    Files.createDirectories(file.resolveSibling(""));
    try (var channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      for (var piece : pieces) {
        if (progress.isCancelled()) {
          throw new StorageException.Cancelled("the import was interrupted; run it again");
        }
        Channels.newOutputStream(channel).write(bucket.readVerified(piece));
      }
      channel.force(true);
    }
  }

  /// Collects blocks in ascending order, and saves each slot that has one.
  private final class SlotAssembler {
    private final SlotTable table;
    private final SnapshotWriter writer;
    private int slot = -1;
    private byte[] content = new byte[0];

    SlotAssembler(SlotTable table, SnapshotWriter writer) {
      this.table = table;
      this.writer = writer;
    }

    void add(long offset, ByteBuffer block) throws StorageException {
      var layout = table.layout();
      if (layout.slotAt(offset) != slot) {
        flush();
        progress.report("import", offset, layout.sizeBytes());
        slot = layout.slotAt(offset);
        content = new byte[layout.lengthBytes(slot)];
      }
      block.get(content, (int) (offset - layout.offset(slot)), block.remaining());
    }

    void flush() throws StorageException {
      int saved = slot;
      if (saved >= 0) {
        writer.save(content, id -> table.set(saved, id));
      }
    }
  }
}
