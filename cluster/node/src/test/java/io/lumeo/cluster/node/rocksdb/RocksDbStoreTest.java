package io.lumeo.cluster.node.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.kv.KeyValueReader;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class RocksDbStoreTest extends KeyValueStoreContract {
  private static final byte[] KEY = {1};

  private final List<Throwable> failures = new ArrayList<>();
  @TempDir private Path directory;
  private RocksDbStore store;

  @BeforeEach
  void open() throws IOException {
    store = new RocksDbStore(directory.resolve("work"), failures::add);
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  @Override
  KeyValueStore store() {
    return store;
  }

  @Test
  void checkpointOutlivesLaterWritesAndCanBeRestoredAgain() throws IOException {
    var checkpoint = checkpoint();
    var value = store.get(KEY);
    for (int i = 0; i < 2; i++) {
      store.delete(KEY);
      store.checkpoint(directory.resolve("later-" + i));
      store.restore(checkpoint);
      assertThat(store.get(KEY)).isEqualTo(value);
    }
    store.verify(checkpoint);
  }

  @Test
  void snapshotOfAReplacedDatabaseFailsWithoutACrash() throws IOException {
    var checkpoint = checkpoint();
    try (var snapshot = store.snapshot()) {
      store.restore(checkpoint);
      assertThatThrownBy(() -> snapshot.get(KEY)).isInstanceOf(UncheckedIOException.class);
    }
    assertThat(failures).isEmpty();
  }

  @Test
  void damageIsReportedAndTheNextStartRejectsTheCheckpoint() throws IOException {
    var checkpoint = checkpoint();
    var table = find(checkpoint, "*.sst");
    var bytes = Files.readAllBytes(table);
    bytes[100] ^= 1;
    Files.write(table, bytes);
    store.restore(checkpoint);

    assertThatThrownBy(() -> store.get(KEY)).hasMessageContaining(table.getFileName().toString());
    assertThat(failures).singleElement().isInstanceOf(StorageException.Damaged.class);
    close();
    open();
    assertThatThrownBy(() -> store.restore(checkpoint))
        .isInstanceOf(StorageException.Damaged.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"*.sst", "CURRENT", "MANIFEST-*"})
  void missingFileIsDamage(String glob) throws IOException {
    var checkpoint = checkpoint();
    Files.delete(find(checkpoint, glob));
    assertThatThrownBy(() -> store.restore(checkpoint))
        .isInstanceOf(StorageException.Damaged.class);
  }

  /// RocksDB takes it for an interrupted write, and opens an older state.
  @Test
  void truncatedManifestIsDamage() throws IOException {
    var checkpoint = checkpoint();
    try (var manifest =
        FileChannel.open(find(checkpoint, "MANIFEST-*"), StandardOpenOption.WRITE)) {
      manifest.truncate(manifest.size() - 10);
    }
    assertThatThrownBy(() -> store.restore(checkpoint))
        .isInstanceOf(StorageException.Damaged.class);
  }

  /// RocksDB 11.8 never returns from opening some of these.
  @Test
  void flippedBitInTheManifestIsDamage() throws IOException {
    var checkpoint = checkpoint();
    var manifest = find(checkpoint, "MANIFEST-*");
    var intact = Files.readAllBytes(manifest);
    for (int offset = 0; offset < intact.length; offset++) {
      var damaged = intact.clone();
      damaged[offset] ^= 4;
      Files.write(manifest, damaged);
      assertThatThrownBy(() -> store.restore(checkpoint), "offset %d", offset)
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "While pread offset 0 len 53, Input/output error, true",
    "While pread offset 0 len 53, Eingabe-/Ausgabefehler, true",
    "While open a file for random read, Input/output error, true",
    "While open a file for random read, Too many open files, false",
    "While open a file for random read, Permission denied, false",
    "While appending to file, No space left on device, false"
  })
  void onlyAnUnreadableTableIsDamage(String operation, String reason, boolean isDamage) {
    var message = operation + ": db/000008.sst: " + reason;
    var failure =
        new RocksDBException(
            message, new Status(Status.Code.IOError, Status.SubCode.None, message));
    assertThat(store.describe(failure) instanceof StorageException.Damaged).isEqualTo(isDamage);
  }

  /// Reading address 0 fails with EIO.
  @ParameterizedTest
  @ValueSource(strings = {"CONTENTS", "CURRENT"})
  void readErrorIsDamage(String name) throws IOException {
    var checkpoint = checkpoint();
    Files.delete(checkpoint.resolve(name));
    Files.createSymbolicLink(checkpoint.resolve(name), Path.of("/proc/self/mem"));

    assertThatThrownBy(() -> store.verify(checkpoint))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("cannot read");
    assertThatThrownBy(() -> store.restore(checkpoint))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("cannot read");
  }

  @Test
  void ingestedRowsAreReadAndMeasured() {
    assertThat(store.diskUsage().sizeBytes()).isZero();
    assertThat(store.diskUsage().freeBytes()).isPositive();
    for (byte key = 0; key < 2; key++) {
      store.ingest(List.of(new KeyValueReader.Row(new byte[] {key}, KEY)).iterator());
    }
    assertThat(store.scan(new byte[0], new byte[] {2}, 10)).hasSize(2);
    assertThat(store.diskUsage().sizeBytes()).isPositive();
  }

  /// RocksDB's issues 13120 and 13308: by default, tombstones stay in an idle database.
  @Test
  void runOfTombstonesIsCompactedOnceAScanHasMetIt() throws IOException {
    var keys =
        IntStream.range(0, 12_000).mapToObj(i -> ByteBuffer.allocate(4).putInt(i).array()).toList();
    keys.forEach(key -> store.put(key, key));
    store.restore(checkpoint());
    long fullBytes = store.diskUsage().sizeBytes();
    keys.forEach(store::delete);

    assertThat(store.scan(new byte[0], KEY, 1)).isEmpty();
    // One write schedules the flush, and the next starts it.
    store.put(KEY, KEY);
    store.put(KEY, KEY);

    await().atMost(TestTimeouts.HANG).until(() -> store.diskUsage().sizeBytes() < fullBytes / 10);
  }

  @Test
  void temporaryStoreLeavesItsCheckpointIntact() throws IOException {
    var checkpoint = checkpoint();
    try (var temporary = RocksDbStore.temporary(directory.resolve("temporary"))) {
      temporary.restore(checkpoint);
      assertThat(temporary.get(KEY)).isEqualTo(store.get(KEY));
      temporary.delete(KEY);
      assertThat(temporary.get(KEY)).isNull();
    }
    store.verify(checkpoint);
  }

  @Test
  void reserveGrowsWithTheStore() {
    assertThat(new RocksDbStore.DiskUsage(0, 0).reserveBytes()).isEqualTo(256 << 20);
    assertThat(new RocksDbStore.DiskUsage(4L << 30, 0).reserveBytes()).isEqualTo(1 << 30);
  }

  private Path checkpoint() throws IOException {
    var value = new byte[1000];
    new Random(1).nextBytes(value);
    store.put(KEY, value);
    store.checkpoint(directory.resolve("checkpoint"));
    return directory.resolve("checkpoint");
  }

  private static Path find(Path directory, String glob) throws IOException {
    try (var files = Files.newDirectoryStream(directory, glob)) {
      return files.iterator().next();
    }
  }
}
