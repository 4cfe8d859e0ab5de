package io.lumeo.copies.restic;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Adds unused blobs of 512 KiB to a repository, for `quality/benchmarks/backup-index`. The index
/// files are real, and the packs are sparse files.
final class RepositoryPadder {
  private static final int BLOB_BYTES = 512 << 10;
  private static final int PACK_BLOBS = PackWriter.PACK_BYTES / BLOB_BYTES;

  private RepositoryPadder() {}

  /// @param arguments the directory, the password and the number of blobs
  static void main(String[] arguments) throws IOException {
    var store = ObjectStores.open(arguments[0], _ -> Optional.empty(), RateLimiter.unlimited());
    var repository = ResticRepository.open(store, arguments[1], InstantSource.system());
    var random = new SplittableRandom(1);
    Supplier<ResticId> ids =
        () ->
            new ResticId(
                random.nextLong(), random.nextLong(), random.nextLong(), random.nextLong());
    try (var writer = new PackWriter(repository, ProgressMonitor.none(), _ -> {})) {
      for (int blobs = 0; blobs < Integer.parseInt(arguments[2]); blobs += PACK_BLOBS) {
        var pack =
            new Pack(
                ids.get(),
                IntStream.range(0, PACK_BLOBS)
                    .mapToObj(at ->
                        new PackEntry(BlobType.DATA, ids.get(), at * BLOB_BYTES, BLOB_BYTES, 0))
                    .toList());
        var path = Path.of(arguments[0], FileKind.PACK.key(pack.id()));
        Files.createDirectories(path.resolveSibling(""));
        try (var file = new RandomAccessFile(path.toFile(), "rw")) {
          file.setLength(pack.sizeBytes());
        }
        writer.addToIndex(pack);
      }
      writer.flush();
    }
  }
}
