package io.lumeo.copies.restic;

import static java.util.stream.IntStream.range;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.InMemoryObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that no state of the cache makes a backup incomplete or unreadable (restic's issue 2533).
class IndexCacheTest {
  private final InMemoryObjectStore store = new InMemoryObjectStore();
  @TempDir Path directory;
  private Path cache;
  private BlobFixture it;
  private ResticSnapshot first;

  @BeforeEach
  void create() throws StorageException {
    cache = directory.resolve("a cache?");
    store.cacheIn(cache);
    it = BlobFixture.create(store, 100);
    first = it.backUp(range(0, 200));
    it.backUp(range(0, 200));
  }

  @Test
  void aSecondReaderNeitherReadsTheIndexNorListsThePacks() throws Exception {
    store.always(
        call -> assertThat(call).doesNotStartWith("get index/").doesNotStartWith("list data/"));

    it.assertReads(first);

    assertThat(Files.getPosixFilePermissions(cache))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    assertThat(Files.getPosixFilePermissions(files().getFirst()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void blobsThatAPruneHasMovedAreFoundAndThoseItHasDeletedAreSentAgain() throws Exception {
    var second = it.backUp(range(0, 50));
    it.forget(first);
    it.prune();

    it.assertReads(second);
    it.assertReads(it.backUp(range(0, 200)));
    it.assertIntact();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE FROM blobs",
        "DELETE FROM packs",
        "UPDATE blobs SET start = start + 1",
        "UPDATE blobs SET pack = 3 - pack",
        "UPDATE files SET packs = x'00'",
        "ALTER TABLE blobs DROP COLUMN mac"
      })
  void alteredRowsAreNotBelieved(String statement) throws Exception {
    execute(statement);

    it.assertReads(first);
    it.assertReads(it.backUp(range(100, 300)));
    it.assertIntact();
    assertThat(store.keys("damaged/")).isEmpty();
  }

  @Test
  void aForgedRowDoesNotKeepABlobFromBeingSent() throws Exception {
    execute(
        "UPDATE blobs SET prefix = %d WHERE position = 7"
            .formatted(ResticId.of(it.blob(500)).first()));

    it.backUp(range(500, 501));

    it.assertIntact();
  }

  @Test
  void randomDamageIsSurvived() throws Exception {
    var random = new SplittableRandom(1);
    var file = files().getFirst();
    var intact = Files.readAllBytes(file);
    for (int round = 1; round <= 20; round++) {
      var content =
          Arrays.copyOf(intact, round % 5 == 0 ? random.nextInt(intact.length) : intact.length);
      random.ints(10L * round, 0, content.length).forEach(at -> content[at] ^= 4);
      var copy = Files.createDirectory(directory.resolve("round" + round));
      Files.write(copy.resolve(file.getFileName()), content);
      store.cacheIn(copy);

      it.assertReads(it.backUp(range(round, 200 + round)));
    }
    it.assertIntact();
  }

  @Test
  void aCacheThatFailsDuringABackupIsReplaced() throws Exception {
    try (var writer = SnapshotWriter.open(it.repository(), BlobFixture.QUIET)) {
      execute("DROP TABLE blobs");

      assertThat(writer.reuse(ResticId.of(it.blob(0)))).isTrue();
    }
  }

  @Test
  void aCacheThatCannotBeWrittenIsNotNeeded() throws Exception {
    store.cacheIn(Files.createFile(directory.resolve("file")));
    it.assertReads(it.backUp(range(100, 300)));

    it.assertIntact();
  }

  @Test
  void concurrentBackupsShareACache() throws Exception {
    store.cacheIn(directory.resolve("new"));
    try (var backups = new TaskPipeline(3, BlobFixture.QUIET)) {
      for (int start : range(1, 10).map(number -> 50 * number).toArray()) {
        backups.submit(() -> {
          var snapshot = it.backUp(range(start, start + 200));
          return () -> it.assertReads(snapshot);
        });
      }
      backups.awaitAll();
    }
    it.assertIntact();
  }

  private void execute(String sql) throws IOException, SQLException {
    try (var connection = DriverManager.getConnection("jdbc:sqlite:" + files().getFirst().toUri());
        var statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  /// The database comes before its logs.
  private List<Path> files() throws IOException {
    try (var files = Files.list(cache)) {
      return files.sorted().toList();
    }
  }
}
