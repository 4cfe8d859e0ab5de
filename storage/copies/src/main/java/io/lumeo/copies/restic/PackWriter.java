package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.JobMemory;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Collects encrypted blobs into packs, uploads several packs at once, and writes index files for
/// the packs that have arrived. Not thread-safe.
final class PackWriter implements AutoCloseable {
  static final int PACK_BYTES = 16 << 20;

  /// Limits a pack's header, and keeps an index file below restic's 8 MiB.
  static final int MAX_BLOBS = 16_384;

  /// The next backup reads the header of each pack that an interrupted one did not index.
  static final int MAX_UNINDEXED_PACKS = 512;

  private final ResticRepository repository;
  private final PackConsumer onUploaded;
  private final TaskPipeline uploads;
  private final Map<BlobType, OpenPack> open = new EnumMap<>(BlobType.class);
  private final List<Pack> unindexed = new ArrayList<>();
  private int unindexedBlobs;
  private long sentBytes;

  interface PackConsumer {
    void accept(Pack pack) throws StorageException;
  }

  private static final class OpenPack {
    final List<PackEntry> entries = new ArrayList<>();
    final List<byte[]> blobs = new ArrayList<>();
    int sizeBytes;
  }

  PackWriter(ResticRepository repository, ProgressMonitor progress, PackConsumer onUploaded) {
    this.repository = repository;
    this.onUploaded = onUploaded;
    uploads = new TaskPipeline(repository.store().parallelUploads(), progress);
  }

  /// @param uncompressedBytes 0 if the blob is not compressed
  void add(BlobType type, ResticId id, byte[] sealed, int uncompressedBytes)
      throws StorageException {
    var pack = open.computeIfAbsent(type, _ -> new OpenPack());
    pack.entries.add(new PackEntry(type, id, pack.sizeBytes, sealed.length, uncompressedBytes));
    pack.blobs.add(sealed);
    pack.sizeBytes += sealed.length;
    if (pack.sizeBytes >= PACK_BYTES || pack.entries.size() == MAX_BLOBS) {
      upload(type);
    }
  }

  /// Lists a stored pack in the next index file.
  void addToIndex(Pack pack) throws StorageException {
    unindexed.add(pack);
    unindexedBlobs += pack.entries().size();
    if (unindexedBlobs >= MAX_BLOBS || unindexed.size() >= MAX_UNINDEXED_PACKS) {
      writeIndex();
    }
  }

  /// Returns when all blobs are stored and indexed.
  void flush() throws StorageException {
    for (var type : BlobType.values()) {
      upload(type);
    }
    uploads.awaitAll();
    writeIndex();
  }

  /// The total size of the packs that have arrived.
  long sentBytes() {
    return sentBytes;
  }

  @Override
  public void close() {
    uploads.close();
  }

  private void upload(BlobType type) throws StorageException {
    var full = open.remove(type);
    if (full == null) {
      return;
    }
    uploads.submit(() -> {
      byte[] file;
      try (var _ = JobMemory.reserve(full.sizeBytes, "a pack for " + repository.name())) {
        file = Pack.encode(full.entries, full.blobs, repository.key());
      }
      full.blobs.clear();
      var pack = new Pack(ResticId.of(file), full.entries);
      repository.store().put(FileKind.PACK.key(pack.id()), file);
      return () -> {
        sentBytes += pack.sizeBytes();
        onUploaded.accept(pack);
        addToIndex(pack);
      };
    });
  }

  private void writeIndex() throws StorageException {
    if (!unindexed.isEmpty()) {
      repository.save(
          FileKind.INDEX, Map.of("packs", unindexed.stream().map(Pack::toIndex).toList()));
      unindexed.clear();
      unindexedBlobs = 0;
    }
  }
}
