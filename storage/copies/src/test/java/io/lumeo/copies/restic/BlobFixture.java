package io.lumeo.copies.restic;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// A repository whose snapshots consist of numbered, incompressible blobs.
record BlobFixture(ResticRepository repository, int blobBytes) {
  static final ProgressMonitor QUIET = ProgressMonitor.none();

  static BlobFixture create(ObjectStore store, int blobBytes) throws StorageException {
    return new BlobFixture(
        ResticRepository.create(
            store,
            "secret",
            store instanceof InstantSource clock ? clock : InstantSource.system(),
            new ScryptCost(2, 2, 1)),
        blobBytes);
  }

  ResticSnapshot backUp(IntStream numbers) throws StorageException {
    try (var writer = SnapshotWriter.open(repository, QUIET)) {
      var ids = new ResticIdList();
      for (int number : numbers.toArray()) {
        writer.save(blob(number), ids::add);
      }
      writer.awaitIds();
      var tree =
          writer.saveTree(
              List.of(TreeNode.file("file", (long) ids.size() * blobBytes, ids)), Instant.EPOCH);
      return writer.commit(tree, Instant.EPOCH, "host", "/file", List.of());
    }
  }

  byte[] blob(int number) {
    var content = new byte[blobBytes];
    new SplittableRandom(number).nextBytes(content);
    return content;
  }

  void assertReads(ResticSnapshot snapshot) throws StorageException {
    var reader = BlobReader.open(repository, QUIET);
    for (var id : reader.readTree(snapshot.tree()).getFirst().content()) {
      assertThat(ResticId.of(reader.readData(id))).isEqualTo(id);
    }
  }

  void assertIntact() throws StorageException {
    assertThat(
            RepositoryChecker.check(
                    repository, _ -> true, RepositoryChecker.DataSample.ALL, (_, _) -> {}, QUIET)
                .damage())
        .isEmpty();
  }

  void forget(ResticSnapshot snapshot) throws StorageException {
    repository.forget(List.of(snapshot.id()));
  }

  long prune() throws StorageException {
    return RepositoryPruner.prune(repository, QUIET).freedBytes();
  }
}
