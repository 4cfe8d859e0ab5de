package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.Slow;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.FormatIT;
import io.lumeo.thin.MetadataImage;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.repair.OfflineMetadataTools;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Files that are missing, foreign, short, damaged or in use: one clear line, the right kind of
/// failure, and nothing changed on disk.
class VolumesBadInputTest {
  private static final long BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;
  private static final PoolOptions READ_ONLY = PoolOptions.DEFAULT.withReadOnly(true);

  @TempDir private Path directory;

  private PoolFiles files;

  @BeforeEach
  void create() throws IOException {
    files = PoolFiles.in(directory);
    try (var volumes = ThinVolumeManager.create(files, format(8 * MIB, MIB))) {
      volumes.createVolume("v", 4 * MIB, Set.of(), null, null);
      try (var device = volumes.open("v")) {
        device.write(0, MemorySegment.ofArray(new byte[(int) MIB]).fill((byte) 1));
      }
      volumes.createSnapshot("s", "v", Set.of("t"));
    }
  }

  private static ThinVolumeManager.FormatOptions format(long dataBytes, long metadataBytes) {
    return new ThinVolumeManager.FormatOptions(
        BLOCK, dataBytes, metadataBytes, PoolOptions.DEFAULT);
  }

  @Test
  void metadataSizeIsCappedAtTheFormatLimit() {
    assertThat(ThinVolumeManager.metadataBytes(format(8 * MIB, 7L << 60), 0))
        .isEqualTo(ThinVolumeManager.maxMetadataBytes())
        .isEqualTo(255L * 16_320 * 4096);
  }

  /// Returns the content of every file in the directory.
  private static Map<String, Integer> content(Path directory) throws IOException {
    var content = new TreeMap<String, Integer>();
    try (var paths = Files.walk(directory)) {
      for (var path : paths.filter(Files::isRegularFile).toList()) {
        content.put(path.toString(), Arrays.hashCode(Files.readAllBytes(path)));
      }
    }
    return content;
  }

  private void assertRefused(Class<? extends StorageException> type, String word)
      throws IOException {
    assertRefused(type, word, null);
    assertRefused(type, word, READ_ONLY);
  }

  private void assertRefused(
      Class<? extends StorageException> type, String word, PoolOptions options) throws IOException {
    var before = content(directory);
    assertThatThrownBy(() -> ThinVolumeManager.open(files, options))
        .isInstanceOf(type)
        .hasMessageContaining(word)
        .message()
        .doesNotContain("\n");
    assertThat(content(directory)).isEqualTo(before);
  }

  private void changeMetadata(int offset, int value) throws IOException {
    var image = MetadataImage.of(files.metadata());
    image.setU32(0, offset, value);
    image.save(files.metadata());
  }

  private static void truncate(Path file, long length) throws IOException {
    try (var open = new RandomAccessFile(file.toFile(), "rw")) {
      open.setLength(length);
    }
  }

  @Test
  void missingFiles() throws IOException {
    Files.move(files.data(), directory.resolve("elsewhere"));
    assertRefused(StorageException.NotFound.class, "pool.data");
    Files.move(files.metadata(), files.data());
    assertRefused(StorageException.NotFound.class, "pool.meta");
    assertThatThrownBy(() -> ThinVolumeManager.check(files, PoolProgressMonitor.NONE))
        .isInstanceOf(StorageException.NotFound.class);
    assertThatThrownBy(() ->
            OfflineMetadataTools.dump(
                files, OutputStream.nullOutputStream(), PoolProgressMonitor.NONE))
        .isInstanceOf(StorageException.NotFound.class);
    assertThatThrownBy(() -> OfflineMetadataTools.clearNeedsCheck(files, PoolProgressMonitor.NONE))
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void aDirectoryWhereAFileBelongs() throws IOException {
    Files.delete(files.metadata());
    Files.createDirectory(files.metadata());

    assertRefused(StorageException.Denied.class, "is not a regular file");
  }

  @Test
  void emptyShortAndCutMetadata() throws IOException {
    truncate(files.metadata(), MIB / 2);
    assertRefused(StorageException.Damaged.class, "truncated");
    truncate(files.metadata(), 100);
    assertRefused(StorageException.Damaged.class, "100 bytes");
    truncate(files.metadata(), 0);
    assertRefused(StorageException.Damaged.class, "0 bytes");
  }

  @Test
  void foreignAndEmptyMetadata() throws IOException {
    Files.write(files.metadata(), new byte[(int) MIB]);
    assertRefused(StorageException.Damaged.class, "not formatted");
    Files.writeString(files.metadata(), "#!/bin/sh\n".repeat(1000));
    assertRefused(StorageException.Damaged.class, "not thin-pool metadata");
  }

  @Test
  void theDataWhereTheMetadataBelongs() throws IOException {
    var swapped = new PoolFiles(files.data(), files.metadata(), directory.resolve("none"));

    assertThatThrownBy(() -> ThinVolumeManager.open(swapped, null))
        .isInstanceOf(StorageException.Damaged.class);
    assertThat(directory.resolve("none")).doesNotExist();
  }

  @Test
  void aDamagedSuperblock() throws IOException {
    var bytes = Files.readAllBytes(files.metadata());
    bytes[0x30] ^= 1;
    Files.write(files.metadata(), bytes);

    assertRefused(StorageException.Damaged.class, "checksum");
  }

  @Test
  void otherVersionsAndUnknownFeatures() throws IOException {
    changeMetadata(MetadataImage.VERSION, 1);
    assertRefused(StorageException.Unsupported.class, "version 1");
    changeMetadata(MetadataImage.VERSION, 3);
    assertRefused(StorageException.Unsupported.class, "version 3");
    changeMetadata(MetadataImage.VERSION, 2);
    changeMetadata(MetadataImage.INCOMPAT_FLAGS, 0x10);
    assertRefused(StorageException.Unsupported.class, "0x10");
    changeMetadata(MetadataImage.INCOMPAT_FLAGS, 0);
    changeMetadata(MetadataImage.COMPAT_RO_FLAGS, 0x20);
    assertRefused(StorageException.Unsupported.class, "only be opened read-only", null);
    try (var volumes = ThinVolumeManager.open(files, READ_ONLY)) {
      assertThat(volumes.list()).hasSize(2);
    }
    changeMetadata(MetadataImage.COMPAT_RO_FLAGS, 0);
    changeMetadata(MetadataImage.DATA_BLOCK_SIZE, 100);
    assertRefused(StorageException.Damaged.class, "100 sectors");
  }

  /// The kernel keeps counting; a time that overflows a mapping would change its data block number.
  @ParameterizedTest
  @ValueSource(ints = {BlockMapping.MAX_TIME + 1, -1})
  void snapshotClockOutOfRange(int time) throws IOException {
    changeMetadata(MetadataImage.TIME, time);
    assertRefused(StorageException.Damaged.class, "snapshot clock", null);
    try (var volumes = ThinVolumeManager.open(files, READ_ONLY)) {
      assertThat(volumes.list()).hasSize(2);
    }
  }

  @Test
  void aShortDataFile() throws IOException {
    truncate(files.data(), 8 * MIB - 1);

    assertRefused(StorageException.Damaged.class, "truncated");
  }

  @Test
  void aForeignCatalog() throws IOException {
    Files.writeString(files.catalog(), "my list of volumes\n");

    assertRefused(StorageException.Damaged.class, "not a Lumeo catalog");
    Files.delete(files.catalog());
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.list()).extracting(ThinVolume::name).containsExactly("thin-0", "thin-1");
      assertThat(volumes.get("thin-0").sizeBytes()).isEqualTo(MIB);
    }
  }

  @Test
  void aSecondOpener() throws IOException {
    try (var first = ThinVolumeManager.open(files, null)) {
      var pid = Long.toString(ProcessHandle.current().pid());
      assertRefused(StorageException.Busy.class, pid);
      assertThatThrownBy(() -> ThinVolumeManager.check(files, PoolProgressMonitor.NONE))
          .isInstanceOf(StorageException.Busy.class);
      assertThatThrownBy(() ->
              OfflineMetadataTools.dump(
                  files, OutputStream.nullOutputStream(), PoolProgressMonitor.NONE))
          .isInstanceOf(StorageException.Busy.class);
      assertThatThrownBy(
              () -> OfflineMetadataTools.clearNeedsCheck(files, PoolProgressMonitor.NONE))
          .isInstanceOf(StorageException.Busy.class);
      assertThat(first.list()).hasSize(2);
    }
    var same = PoolFiles.of(files.metadata(), files.metadata());
    assertThatThrownBy(() -> ThinVolumeManager.open(same, null))
        .isInstanceOf(StorageException.Busy.class);
    ThinVolumeManager.open(files, null).close();
  }

  /// Both files are locked, so using this data with another pool's metadata fails too.
  @Test
  void dataThatAnotherPoolHasOpenIsNotTaken() throws IOException {
    var other = PoolFiles.in(Files.createDirectory(directory.resolve("other")));
    ThinVolumeManager.create(other, format(8 * MIB, MIB)).close();
    var mixed = new PoolFiles(other.metadata(), files.data(), other.catalog());
    var fresh = PoolFiles.of(directory.resolve("fresh.meta"), files.data());

    try (var first = ThinVolumeManager.open(files, null)) {
      var before = content(directory);
      assertBusyData(() -> ThinVolumeManager.open(mixed, null).close());
      assertBusyData(() -> ThinVolumeManager.open(mixed, READ_ONLY).close());
      assertBusyData(() -> ThinVolumeManager.create(fresh, format(8 * MIB, MIB)).close());
      assertThat(content(directory)).isEqualTo(before);
      assertThat(first.list()).hasSize(2);
    }
    ThinVolumeManager.open(other, null).close();
  }

  private static void assertBusyData(Step step) {
    assertThatThrownBy(step::run)
        .isInstanceOf(StorageException.Busy.class)
        .hasMessageContaining("pool.data is in use")
        .hasMessageContaining(Long.toString(ProcessHandle.current().pid()));
  }

  @Test
  void openingAndClosingWritesNothing() throws IOException {
    var before = content(directory);

    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.list()).hasSize(2);
      volumes.usage("s", PoolProgressMonitor.NONE);
      try (var device = volumes.open("v")) {
        device.read(0, MemorySegment.ofArray(new byte[512]));
      }
    }
    ThinVolumeManager.check(files, PoolProgressMonitor.NONE);
    OfflineMetadataTools.dump(files, OutputStream.nullOutputStream(), PoolProgressMonitor.NONE);

    assertThat(content(directory)).isEqualTo(before);
  }

  @Test
  void aPoolOpenedReadOnlyRefusesEveryChangeAndWritesNothing() throws IOException {
    Files.delete(files.catalog());
    var before = content(directory);

    try (var volumes = ThinVolumeManager.open(files, READ_ONLY)) {
      assertReadOnly(() -> volumes.createVolume("w", MIB, Set.of(), null, null));
      assertReadOnly(() -> volumes.createSnapshot("t", "thin-0", Set.of()));
      assertReadOnly(() -> volumes.createClone("t", "thin-0", Set.of()));
      assertReadOnly(() -> volumes.delete("thin-0", PoolProgressMonitor.NONE));
      assertReadOnly(() -> volumes.rename("thin-0", "w"));
      assertReadOnly(() -> volumes.setTags("thin-0", Set.of()));
      assertReadOnly(() -> volumes.setQuota("thin-0", 1L));
      assertReadOnly(() -> volumes.resize("thin-0", 512));
      assertReadOnly(() -> volumes.rollback("thin-0", "thin-1"));
      assertReadOnly(() -> volumes.setOptions(PoolOptions.DEFAULT.withErrorIfNoSpace(true)));
      volumes.setOptions(PoolOptions.DEFAULT); // as they are: nothing is written
      assertReadOnly(() -> volumes.extendData(100 * MIB));
      assertReadOnly(() -> volumes.extendMetadata(100 * MIB));
      assertReadOnly(() -> volumes.message("create_snap 7 0"));
      assertReadOnly(() -> volumes.message("delete 0"));
      try (var device = volumes.open("thin-0")) {
        assertReadOnly(() -> device.write(0, MemorySegment.ofArray(new byte[512])));
      }
    }

    assertThat(content(directory)).isEqualTo(before);
  }

  private interface Step {
    void run() throws IOException;
  }

  private static void assertReadOnly(Step step) {
    assertThatThrownBy(step::run).isInstanceOf(StorageException.ReadOnly.class);
  }

  @Test
  void aPoolThatNeedsACheckKeepsItsCatalog() throws IOException {
    changeMetadata(MetadataImage.FLAGS, 1);
    var old = directory.resolve("old");
    try (var metadata = FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_ONLY)) {
      assertThat(metadata.sizeBytes()).isEqualTo(MIB);
    }
    // As if the last commit had been lost: the metadata of an empty pool.
    Files.copy(files.metadata(), old);
    try (var empty = new MemoryDevice(MIB);
        var data = new MemoryDevice(8 * MIB)) {
      ThinPool.format(empty, data, BLOCK);
      FormatIT.save(empty, files.metadata());
    }
    changeMetadata(MetadataImage.FLAGS, 1);
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.status().mode()).isEqualTo(PoolMode.READ_ONLY);
      assertThat(volumes.list()).isEmpty();
    }
    Files.move(old, files.metadata(), StandardCopyOption.REPLACE_EXISTING);

    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).needsCheck()).isTrue();
    OfflineMetadataTools.clearNeedsCheck(files, PoolProgressMonitor.NONE);

    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).needsCheck()).isFalse();
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.list()).extracting(ThinVolume::name).containsExactly("v", "s");
      volumes.delete("s", PoolProgressMonitor.NONE);
    }
  }

  // Creating

  @Test
  void existingPoolIsNotOverwritten() throws IOException {
    var before = content(directory);
    assertThatThrownBy(() -> ThinVolumeManager.create(files, format(100 * MIB, 2 * MIB)))
        .isInstanceOf(StorageException.AlreadyExists.class)
        .hasMessageContaining("pool.catalog");
    assertThat(content(directory)).isEqualTo(before);

    Files.delete(files.catalog());
    before = content(directory);
    assertThatThrownBy(() -> ThinVolumeManager.create(files, format(100 * MIB, 2 * MIB)))
        .isInstanceOf(StorageException.AlreadyExists.class)
        .hasMessageContaining("pool.meta");
    assertThat(content(directory)).as("not even grown").isEqualTo(before);
    assertThat(Files.size(files.data())).isEqualTo(8 * MIB);
  }

  @Test
  void failedCreationLeavesNoFiles() throws IOException {
    var empty = Files.createDirectory(directory.resolve("empty"));
    var there = PoolFiles.in(empty);
    for (long block : new long[] {0, -1, 512, 32 << 10, (64 << 10) + 512, 96 << 10, 2L << 30}) {
      assertThatThrownBy(() ->
              ThinVolumeManager.create(
                  there, new ThinVolumeManager.FormatOptions(block, MIB, MIB, PoolOptions.DEFAULT)))
          .as("block of " + block)
          .isInstanceOf(StorageException.InvalidArgument.class);
    }
    for (var format :
        new ThinVolumeManager.FormatOptions[] {
          format(0, MIB),
          format(-1, MIB),
          format(BLOCK - 1, MIB),
          format(MIB, 4096 * 63),
          format(MIB, -1)
        }) {
      assertThatThrownBy(() -> ThinVolumeManager.create(there, format))
          .as(format.toString())
          .isInstanceOf(StorageException.InvalidArgument.class);
    }
    assertThat(empty).isEmptyDirectory();
    assertThatThrownBy(() ->
            ThinVolumeManager.create(PoolFiles.in(directory.resolve("missing")), format(MIB, MIB)))
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void poolIsCreatedOnExistingFiles() throws IOException {
    var other = Files.createDirectory(directory.resolve("other"));
    var there = PoolFiles.of(other.resolve("m"), other.resolve("d"));
    Files.write(there.metadata(), new byte[(int) MIB]);
    Files.write(there.data(), new byte[(int) (5 * MIB)]);
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 0, 0, PoolOptions.DEFAULT);
    var nowhere = there.withCatalog(other.resolve("missing/catalog"));
    assertThatThrownBy(() -> ThinVolumeManager.create(nowhere, format))
        .isInstanceOf(IOException.class);

    try (var volumes = ThinVolumeManager.create(there, format)) {
      assertThat(volumes.status().dataTotalBytes()).isEqualTo(5 * MIB);
      assertThat(volumes.status().metadataTotalBytes()).isEqualTo(MIB);
    }
    assertThat(other.toFile().list())
        .containsExactlyInAnyOrder("m", "d", "m.catalog", "m.catalog.checksums");
  }

  @Test
  void theMetadataIsAsLargeAsTheDataWillNeed() throws IOException {
    var other = Files.createDirectory(directory.resolve("other"));
    var options =
        PoolOptions.DEFAULT.withAutoExtension(new AutoExtendConfig(MIB, (1L << 20) * BLOCK));
    try (var volumes =
        ThinVolumeManager.create(
            PoolFiles.in(other), new ThinVolumeManager.FormatOptions(BLOCK, 8 * MIB, 0, options))) {
      assertThat(volumes.status().metadataTotalBytes()).isEqualTo(64 * MIB);
      assertThat(volumes.options()).isEqualTo(options);
    }
  }

  // Crashes between the two files

  /// The catalog is cut at every byte, as the machine can stop while it is written; the metadata is
  /// that of before the batch, or of after it.
  @Test
  @Slow
  void batchIsAtomicAtAnyCrashPoint() throws IOException {
    var before = Files.readAllBytes(files.metadata());
    long begin = Files.size(files.catalog());
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.createSnapshots(
          java.util.List.of(
              new ThinVolumeManager.SnapshotRequest("a", volumes.get("v").id(), Set.of()),
              new ThinVolumeManager.SnapshotRequest("b", volumes.get("s").id(), Set.of()),
              new ThinVolumeManager.SnapshotRequest("c", volumes.get("v").id(), Set.of())));
    }
    var after = Files.readAllBytes(files.metadata());
    var catalog = Files.readAllBytes(files.catalog());
    for (int length = (int) begin; length <= catalog.length; length++) {
      Files.write(files.metadata(), before);
      Files.write(files.catalog(), Arrays.copyOf(catalog, length));
      try (var volumes = ThinVolumeManager.open(files, null)) {
        assertThat(volumes.list()).extracting(ThinVolume::name).containsExactly("v", "s");
        assertThat(volumes.createVolume("a", MIB, Set.of(), null, null).name()).isEqualTo("a");
      }
    }
    Files.write(files.metadata(), after);
    Files.write(files.catalog(), catalog);
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.list())
          .extracting(ThinVolume::name)
          .containsExactly("v", "s", "a", "b", "c");
    }
  }

  @Test
  void committedDeletionOverridesItsStaleEntry() throws IOException {
    var catalog = Files.readAllBytes(files.catalog());
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.delete("v", PoolProgressMonitor.NONE);
    }
    Files.write(files.catalog(), catalog);

    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.list()).extracting(ThinVolume::name).containsExactly("s");
      assertThat(volumes.get("s").origin()).isEqualTo("v");
    }
  }
}
