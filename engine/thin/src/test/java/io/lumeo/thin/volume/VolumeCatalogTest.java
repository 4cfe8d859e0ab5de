package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolShutdownRecord;
import io.lumeo.thin.ThinDeviceId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeCatalogTest {
  private static final List<ThinVolume.Kind> KINDS = List.of(ThinVolume.Kind.values());

  @TempDir private Path directory;

  private Path file;

  @BeforeEach
  void name() {
    file = directory.resolve("catalog");
  }

  private static VolumeCatalog.Entry entry(int id, String name) {
    return new VolumeCatalog.Entry(
        new ThinVolume(
            name,
            new ThinDeviceId(id),
            512L * (id + 1),
            KINDS.get(id % 3),
            id % 2 == 0 ? null : "origin" + id,
            id % 4 == 0 ? null : Instant.parse("2026-11-21T01:02:03.000000004Z"),
            new TreeSet<>(id % 3 == 0 ? List.of() : List.of("a", "b:c=d")),
            id % 5 == 0 ? 65536L : null,
            id % 7 == 0 ? "/a path/with=%20+ü\nand more" : null),
        id,
        id + 3,
        id % 2 == 0 ? null : new ThinDeviceId(id / 2));
  }

  private static Map<ThinDeviceId, VolumeCatalog.Entry> content(VolumeCatalog catalog) {
    var content = new HashMap<ThinDeviceId, VolumeCatalog.Entry>();
    catalog.entries().forEach(entry -> content.put(entry.volume().id(), entry));
    return content;
  }

  private VolumeCatalog open() throws IOException {
    return VolumeCatalog.open(file);
  }

  /// Formats a line independently of the production code.
  private static String line(String record) {
    var crc = new CRC32C();
    crc.update(record.getBytes(StandardCharsets.UTF_8));
    return "%08x %s%n".formatted(crc.getValue(), record);
  }

  @ParameterizedTest
  @CsvSource({"PT1M, 0", "PT2M, 120", "PT0S, 0"})
  void onlyTheDefaultTimeoutOfOlderReleasesIsDropped(String stored, long seconds)
      throws IOException {
    Files.writeString(
        file,
        line("lumeo-catalog 2")
            + line(
                "options changes=1 commit-period=PT1S discard=PASSDOWN error-if-no-space=false"
                    + " low-water-blocks=0 metadata-cache=0 read-only=false zero=true"
                    + " uuid=00000000-0000-0000-0000-000000000000 no-space-timeout="
                    + stored));
    try (var catalog = open()) {
      assertThat(catalog.options().noSpaceTimeout()).hasSeconds(seconds);
      catalog.setOptions(catalog.options().withNoSpaceTimeout(Duration.ofMinutes(1)));
    }
    try (var catalog = open()) {
      assertThat(catalog.options().noSpaceTimeout()).hasSeconds(60);
    }
  }

  @Test
  void aVolumeKeepsItsUuidWhenTheFileIsMoved() throws IOException {
    var volume = entry(1, "v").volume();
    String uuid;
    try (var catalog = open()) {
      catalog.put(List.of(entry(1, "v")));
      uuid = catalog.uuid(volume);
    }
    file = Files.move(file, file.resolveSibling("moved"));
    try (var catalog = open()) {
      assertThat(catalog.uuid(volume)).isEqualTo(uuid);
    }
  }

  @Test
  void everyFieldSurvives() throws IOException {
    var options =
        new PoolOptions(
            7,
            false,
            DiscardMode.NO_PASSDOWN,
            true,
            true,
            java.time.Duration.ofMillis(1500),
            new AutoExtendConfig(1, 2),
            3,
            java.time.Duration.ofSeconds(30),
            true);
    try (var catalog = open()) {
      for (int id = 0; id < 40; id++) {
        catalog.put(List.of(entry(id, "v" + id)));
      }
      catalog.setOptions(options);
    }
    try (var catalog = open()) {
      assertThat(catalog.entries()).hasSize(40);
      assertThat(catalog.entries())
          .allSatisfy(entry ->
              assertThat(entry)
                  .isEqualTo(entry(entry.volume().id().value(), entry.volume().name())));
      assertThat(catalog.options()).isEqualTo(options);
    }
  }

  @Test
  void openingAndReadingWritesNothing() throws IOException {
    try (var catalog = open()) {
      assertThat(catalog.entries()).isEmpty();
      assertThat(catalog.options()).isEqualTo(PoolOptions.DEFAULT);
      catalog.drop(List.of());
      catalog.put(List.of());
    }
    assertThat(directory).isEmptyDirectory();

    try (var catalog = open()) {
      catalog.put(List.of(entry(1, "v")));
    }
    Files.write(
        file, "torn".getBytes(StandardCharsets.UTF_8), java.nio.file.StandardOpenOption.APPEND);
    var before = Files.readAllBytes(file);
    open().close();
    assertThat(file).hasBinaryContent(before);
    assertThat(directory.toFile().list()).containsExactly("catalog");
  }

  /// A random history; then the power is cut after every byte.
  @SeededTest(seeds = 1, nightly = 3)
  void truncationAtAnyByteYieldsAnEarlierState(Random random) throws IOException {
    var states = new TreeMap<Long, Map<ThinDeviceId, VolumeCatalog.Entry>>();
    try (var catalog = open()) {
      for (int step = 0; step < TestRepetitions.of(12, 60); step++) {
        int id = random.nextInt(12);
        switch (random.nextInt(4)) {
          case 0 -> catalog.drop(List.of(new ThinDeviceId(id)));
          case 1 -> catalog.setOptions(PoolOptions.DEFAULT.withLowWaterBlocks(id));
          default -> catalog.put(List.of(entry(id, "v" + step)));
        }
        states.put(Files.size(file), content(catalog));
      }
    }
    var whole = Files.readAllBytes(file);
    var added = entry(99, "added");
    for (int length = 0; length <= whole.length; length++) {
      Files.write(file, Arrays.copyOf(whole, length));
      var before = states.floorEntry((long) length);
      Map<ThinDeviceId, VolumeCatalog.Entry> expected =
          before == null ? Map.of() : before.getValue();
      try (var catalog = open()) {
        assertThat(content(catalog)).as("cut at %d", length).isEqualTo(expected);
        catalog.put(List.of(added));
      }
      try (var catalog = open()) {
        assertThat(catalog.entries()).hasSize(expected.size() + 1).contains(added);
      }
    }
  }

  @Test
  void damagedLineDoesNotAffectOthers() throws IOException {
    try (var catalog = open()) {
      for (int id = 0; id < 20; id++) {
        catalog.put(List.of(entry(id, "v" + id)));
      }
    }
    var lines = Files.readAllLines(file);
    var damaged = new ArrayList<>(lines);
    damaged.set(5, damaged.get(5).replace("name=v", "name=w"));
    damaged.set(9, "");
    Files.write(file, damaged);

    try (var catalog = open()) {
      assertThat(catalog.entries()).hasSize(18);
      catalog.put(List.of(entry(50, "new")));
    }
    assertThat(Files.readAllLines(file)).as("in order again").doesNotContain("").hasSize(21);
    try (var catalog = open()) {
      assertThat(catalog.entries()).hasSize(19);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "x",
        "[Unit]\nDescription=foreign",
        "00000000 lumeo-catalog 2\n",
        "\n\n",
        "\u0000"
      })
  void aForeignFileIsRefusedAndLeftAlone(String content) throws IOException {
    Files.writeString(file, content);

    assertThatThrownBy(this::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("is not a Lumeo catalog");
    assertThat(file).hasContent(content);
  }

  @Test
  void olderReleasesAreExcludedByTheHeaderAlone() throws IOException {
    Files.writeString(file, line("lumeo-catalog 2") + line("drop 1"));

    try (var catalog = VolumeCatalog.open(file)) {
      catalog.excludeOlderReleases();
    }

    assertThat(file).hasContent(line("lumeo-catalog 3") + line("drop 1"));
  }

  @Test
  void newerFormatIsRejected() throws IOException {
    Files.writeString(file, line("lumeo-catalog 4"));
    assertThatThrownBy(this::open).isInstanceOf(StorageException.Unsupported.class);

    Files.writeString(file, line("lumeo-catalog 2") + line("encrypt id=7"));
    assertThatThrownBy(this::open)
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("'encrypt'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "drop x",
        "drop",
        "drop 16777216",
        "put",
        "put id=1",
        "put id",
        "put id=1 name=v size=x kind=VOLUME transaction=0 time=0",
        "put id=1 name=v size=512 kind=ELEPHANT transaction=0 time=0",
        "put id=1 name=v size=512 kind=VOLUME transaction=0 time=0 created=yesterday",
        "options zero=true"
      })
  void malformedLineIsReportedByNumber(String record) throws IOException {
    Files.writeString(file, line("lumeo-catalog 2") + line(record));

    assertThatThrownBy(this::open)
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("line 2");
  }

  @Test
  void aFileThatBeginsWithAnotherRecordIsRefused() throws IOException {
    Files.writeString(file, line("drop 1"));

    assertThatThrownBy(this::open).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void changeCountSurvivesCompaction() throws IOException {
    long changes = 0;
    for (int round = 0; round < 5; round++) {
      try (var catalog = open()) {
        assertThat(catalog.changeCount()).isEqualTo(changes);
        for (int i = 0; i < 300; i++) {
          catalog.put(List.of(entry(i % 3, "v" + i)));
        }
        catalog.drop(List.of(new ThinDeviceId(0), new ThinDeviceId(1)));
        catalog.setOptions(PoolOptions.DEFAULT.withLowWaterBlocks(round));
        changes += 303;
        assertThat(catalog.changeCount()).isEqualTo(changes);
      }
    }
    assertThat(Files.readAllLines(file)).hasSizeLessThan(600);
  }

  @Test
  void shutdownRecordIsNotCountedAndIsErasedByTheNextChange() throws IOException {
    var note = new PoolShutdownRecord(5, 6, Map.of(5L, -1, 6L, 7));
    String journal;
    try (var catalog = open()) {
      catalog.put(List.of(entry(1, "v")));
      journal = Files.readString(file);
      catalog.writeShutdownRecord(note);
    }
    var noted = journal + line("closed checksums=5:ffffffff,6:7 details-root=6 mapping-root=5");
    assertThat(file).content().isEqualTo(noted);
    try (var catalog = open()) {
      assertThat(catalog.shutdownRecord()).isEqualTo(note);
      assertThat(catalog.changeCount()).isOne();
      assertThat(catalog.isShutdownRecordDue()).isFalse();
      catalog.removeShutdownRecord();
      assertThat(file).content().isEqualToNormalizingWhitespace(journal).hasSameSizeAs(noted);
      catalog.writeShutdownRecord(note);
    }
    try (var catalog = open()) {
      catalog.drop(List.of(new ThinDeviceId(1)));
      catalog.removeShutdownRecord();
      assertThat(file).content().isEqualToNormalizingWhitespace(journal + line("drop 1"));
    }
    for (var more : List.of(line("drop 1"), "cut")) {
      Files.writeString(file, noted + more);
      try (var catalog = open()) {
        assertThat(catalog.shutdownRecord()).isNull();
      }
    }
  }

  @Test
  void unknownDeviceCountsAsDeletedAfterCompaction() throws IOException {
    try (var catalog = open()) {
      catalog.put(List.of(entry(1, "v"), entry(2, "w")));
      catalog.drop(List.of(new ThinDeviceId(2)));
    }
    try (var catalog = open()) {
      assertThat(catalog.countsAsDeleted(new ThinDeviceId(2))).isTrue();
      assertThat(catalog.countsAsDeleted(new ThinDeviceId(3))).isFalse();
      catalog.put(Collections.nCopies(300, entry(1, "v")));
    }
    try (var catalog = open()) {
      assertThat(catalog.countsAsDeleted(new ThinDeviceId(2))).isTrue();
    }
  }

  @Test
  void rollbackIsPendingUntilItsOutcomeIsRecorded() throws IOException {
    var rollback = new VolumeCatalog.PendingRollback(entry(1, "after"), 7);
    try (var catalog = open()) {
      catalog.put(List.of(entry(2, "other")));
      catalog.put(entry(1, "before"), rollback);
      for (int i = 0; i < 600; i++) {
        catalog.put(List.of(entry(2, "other" + i)));
      }
    }
    try (var catalog = open()) {
      assertThat(catalog.rollbacks()).containsExactly(rollback);
      assertThat(catalog.entry(new ThinDeviceId(1))).isEqualTo(entry(1, "before"));
      assertThat(catalog.changeCount()).isEqualTo(602);

      catalog.put(List.of(entry(1, "after")));
      assertThat(catalog.rollbacks()).isEmpty();
    }
    try (var catalog = open()) {
      assertThat(catalog.rollbacks()).isEmpty();
      assertThat(catalog.entry(new ThinDeviceId(1))).isEqualTo(entry(1, "after"));
    }
  }

  @Test
  void aDeletionIsKnownUntilItsDeviceIsDropped() throws IOException {
    var id = new ThinDeviceId(1);
    try (var catalog = open()) {
      catalog.put(List.of(entry(1, "v"), entry(2, "other")));
      catalog.beginDeletion(entry(1, "v"));
      for (int i = 0; i < 600; i++) {
        catalog.put(List.of(entry(1, "renamed" + i)));
      }
    }
    try (var catalog = open()) {
      assertThat(catalog.isBeingDeleted(id)).isTrue();
      assertThat(catalog.isBeingDeleted(new ThinDeviceId(2))).isFalse();
      assertThat(catalog.changeCount()).isEqualTo(603);
      catalog.drop(List.of(id));
    }
    try (var catalog = open()) {
      assertThat(catalog.isBeingDeleted(id)).isFalse();
      assertThat(catalog.entry(id)).isNull();
    }
  }

  @Test
  void aCatalogThatCountedNothingYetIsCountedFromItsLines() throws IOException {
    var entry = "put id=1 name=v size=512 kind=VOLUME transaction=0 time=0";
    Files.writeString(file, line("lumeo-catalog 2") + line(entry) + line("drop 1"));
    try (var catalog = open()) {
      assertThat(catalog.changeCount()).isEqualTo(2);
    }
  }

  @Test
  void journalIsCompacted() throws IOException {
    try (var catalog = open()) {
      for (int i = 0; i < 2000; i++) {
        catalog.put(List.of(entry(i % 3, "v" + i)));
      }
      assertThat(Files.readAllLines(file)).hasSizeLessThan(300);
      assertThat(catalog.entries()).hasSize(3);
    }
    try (var catalog = open()) {
      assertThat(catalog.entries())
          .extracting(entry -> entry.volume().name())
          .containsExactlyInAnyOrder("v1998", "v1999", "v1997");
    }
    assertThat(directory.toFile().list()).containsExactly("catalog");
  }

  /// The power failed during a compaction.
  @Test
  void aLeftoverOfARewriteIsNoHarm() throws IOException {
    try (var catalog = open()) {
      catalog.put(List.of(entry(1, "v")));
    }
    Files.writeString(directory.resolve("catalog.new"), "half a l");

    try (var catalog = open()) {
      assertThat(catalog.entries()).hasSize(1);
      catalog.put(List.of(entry(2, "w")));
    }
    assertThat(directory.toFile().list()).containsExactly("catalog");
  }

  /// An interrupt closes the file during either a rewrite or an append.
  @Test
  void interruptIsDeferredUntilAfterTheChange() throws IOException {
    try (var catalog = open()) {
      for (int id = 1; id <= 3; id++) {
        Thread.currentThread().interrupt();
        catalog.put(List.of(entry(id, "v" + id)));
        assertThat(Thread.interrupted()).isTrue();
      }
    }
    try (var catalog = open()) {
      assertThat(catalog.entries()).hasSize(3);
      assertThat(catalog.changeCount()).isEqualTo(3);
    }
  }

  @Test
  void failedChangeHasNoEffectAndTheNextRepairsTheFile() throws IOException {
    try (var catalog = VolumeCatalog.open(directory.resolve("missing").resolve("catalog"))) {
      assertThatThrownBy(() -> catalog.put(List.of(entry(1, "v"))))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot write");
      assertThat(catalog.entries()).isEmpty();

      Files.createDirectory(directory.resolve("missing"));
      catalog.put(List.of(entry(1, "v")));
      assertThat(VolumeCatalog.open(directory.resolve("missing").resolve("catalog")).entries())
          .hasSize(1);
    }
  }
}
