package io.lumeo.thin.repair;

import static io.lumeo.thin.MetadataImage.DETAILS_ROOT;
import static io.lumeo.thin.MetadataImage.MAPPING_ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.MetadataFileCorruptor;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.MetadataImage;
import io.lumeo.thin.NullDataDevice;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SharingModel;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinDump;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.DataLoss;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.RootCandidate;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.VolumeCatalog;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Recovers damaged pools. `thin_check` verifies every result.
class PoolMetadataRecoveryIT {
  private static final long BLOCK = 64 << 10;
  private static final int WRITTEN = 600;

  @TempDir private Path directory;
  private PoolFiles files;
  private MetadataImage image;
  private String dump;

  /// `db` has two levels and a snapshot, from which its first block differs. The last commit gave
  /// `logs` its second block.
  @BeforeEach
  void createPoolWithHistory() throws IOException {
    files = PoolFiles.in(directory);
    var format =
        new ThinVolumeManager.FormatOptions(
            BLOCK, 3000 * BLOCK, 2 << 20, PoolOptions.DEFAULT.withZeroNewBlocks(false));
    try (var volumes = ThinVolumeManager.create(files, format)) {
      volumes.createVolume("db", 1000 * BLOCK, Set.of(), null, null);
      write(volumes, "db", 0, WRITTEN, 1);
      volumes.createSnapshot("monday", "db", Set.of());
      write(volumes, "db", 0, 1, 2);
      volumes.createVolume("logs", 10 * BLOCK, Set.of(), null, null);
      write(volumes, "logs", 0, 1, 3);
      write(volumes, "logs", 1, 2, 3);
    }
    image = MetadataImage.of(files.metadata());
    dump = ThinDump.dumpWithLumeo(files.metadata());
  }

  @Test
  void aLostLeafIsNamedByVolumeAndRangeAndAllElseIsServed() throws IOException {
    long root = image.rootOf(0);
    long begin = image.u64(root, image.key(1));
    long end = image.u64(root, image.key(2));
    wipe(image.u64(root, image.value(root, 1, 8)));
    var damaged = Files.readAllBytes(files.metadata());
    var catalog = Files.readAllBytes(files.catalog());

    var report = repair(0, 0);

    assertThat(report.candidates()).isEmpty();
    assertThat(report.losses())
        .containsExactly(
            new DataLoss("db", 0, DataLoss.Kind.UNMAPPED, begin * BLOCK, (end - begin) * BLOCK),
            new DataLoss(
                "monday", 1, DataLoss.Kind.UNMAPPED, begin * BLOCK, (end - begin) * BLOCK));
    assertThat(Files.readAllBytes(directory.resolve("pool.meta.damaged"))).isEqualTo(damaged);
    assertThat(directory.resolve("pool.meta.damaged.catalog")).hasBinaryContent(catalog);
    try (var volumes = ThinVolumeManager.open(files, null)) {
      for (long block = 1; block < WRITTEN; block++) {
        assertThat(read(volumes, "db", block)).isEqualTo(block >= begin && block < end ? 0 : 1);
      }
    }
    assertServes();
  }

  @Test
  void withoutASuperblockTheRootOfTheLastCommitRanksFirst() throws IOException {
    long last = image.u64(0, MAPPING_ROOT);
    wipe(0);

    var report = repair(0, 0);

    assertThat(report.candidates()).hasSizeGreaterThan(3);
    assertThat(report.candidates().getFirst().block()).isEqualTo(last);
    assertThat(report.losses()).isEmpty();
    assertSameMappings();
    assertServes();
  }

  /// Each session starts at the lowest free block, so block numbers do not indicate order.
  @SeededTest(seeds = 3, nightly = 30)
  void afterAnyHistoryTheRootOfTheLastCloseIsKnown(Random random) throws IOException {
    for (int session = 0; session < 8; session++) {
      try (var volumes = ThinVolumeManager.open(files, null)) {
        for (int step = random.nextInt(6); step >= 0; step--) {
          change(volumes, random, "s" + session + "-" + step);
        }
      }
      image = MetadataImage.of(files.metadata());
      long last = image.u64(0, MAPPING_ROOT);
      var best = bestWithoutSuperblock();
      assertThat(best.block()).isEqualTo(last);
      assertThat(best.noted()).isTrue();
    }
    dump = ThinDump.dumpWithLumeo(files.metadata());
    wipe(0);

    assertThat(repair(0, 0).losses()).isEmpty();
    assertSameMappings();
  }

  private static void change(ThinVolumeManager volumes, Random random, String newName)
      throws IOException {
    var others = volumes.list().stream().filter(volume -> !volume.name().equals("db")).toList();
    long block = random.nextInt(WRITTEN);
    switch (random.nextInt(5)) {
      case 0 -> volumes.createSnapshot(newName, "db", Set.of());
      case 1 -> write(volumes, "db", block, block + 1 + random.nextInt(5), 4);
      case 2 -> {
        if (!others.isEmpty()) {
          volumes.delete(
              others.get(random.nextInt(others.size())).name(), PoolProgressMonitor.NONE);
        }
      }
      default -> discard(volumes, block, 1 + random.nextInt(40));
    }
  }

  @Test
  void aDiscardAndADeviceThatTheCatalogLacksSurviveTheLossOfTheSuperblock() throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.message("create_thin 7");
      discard(volumes, 10, 300);
    }
    image = MetadataImage.of(files.metadata());
    dump = ThinDump.dumpWithLumeo(files.metadata());
    wipe(0);

    assertThat(repair(0, 0).losses()).isEmpty();
    assertSameMappings();
    assertServes();
  }

  @Test
  void deletedVolumesDoNotReappear() throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      for (var name : List.of("monday", "db", "logs")) {
        volumes.delete(name, PoolProgressMonitor.NONE);
      }
    }
    image = MetadataImage.of(files.metadata());
    wipe(0);

    assertThat(repair(0, 0).deviceCount()).isZero();
  }

  @Test
  void afterACrashDeletedVolumesStayDeletedAndForeignOnesSurvive() throws IOException {
    byte[] crashed;
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.delete("monday", PoolProgressMonitor.NONE);
      volumes.message("create_thin 7");
      crashed = Files.readAllBytes(files.catalog());
    }
    Files.write(files.catalog(), crashed);
    image = MetadataImage.of(files.metadata());

    var best = bestWithoutSuperblock();

    assertThat(best.block()).isEqualTo(image.u64(0, MAPPING_ROOT));
    assertThat(best.noted()).isFalse();
  }

  /// The root from before the discard has the most mappings, but some of them lead to holes.
  @ParameterizedTest
  @ValueSource(ints = {0, 16, 40})
  void afterACrashDataHolesIdentifyTheRootAfterADiscard(int writtenAfterwards) throws IOException {
    byte[] crashed;
    try (var volumes = ThinVolumeManager.open(files, null)) {
      write(volumes, "db", WRITTEN + 100, WRITTEN + 164, 4);
      discard(volumes, WRITTEN + 100, 32);
      write(volumes, "db", WRITTEN + 200, WRITTEN + 200 + writtenAfterwards, 5);
      crashed = Files.readAllBytes(files.catalog());
    }
    Files.write(files.catalog(), crashed);
    image = MetadataImage.of(files.metadata());

    var best = bestWithoutSuperblock();

    assertThat(best.noted()).isFalse();
    assertThat(best.block()).isEqualTo(image.u64(0, MAPPING_ROOT));
  }

  @Test
  void shutdownRecordSurvivesReadsAndIsRemovedBeforeACommit() throws IOException {
    var noted = Files.readString(files.catalog());
    try (var volumes = ThinVolumeManager.open(files, null)) {
      read(volumes, "db", 0);
      volumes.flush();
    }
    assertThat(files.catalog()).content().contains(" closed ").isEqualTo(noted);

    var metadata = new CrashingDisk(2 << 20);
    metadata.write(0, MemorySegment.ofArray(Files.readAllBytes(files.metadata())));
    var data = new NullDataDevice(3000 * BLOCK);
    try (var volumes =
        ThinVolumeManager.open(files, metadata, data, null, new SimulatedPoolClock())) {
      metadata.inject((operation, _, _) -> {
        if (operation != DiskFault.Operation.READ) {
          assertThat(files.catalog()).content().doesNotContain(" closed ");
        }
      });
      discard(volumes, 0, 1);
    }
    assertThat(files.catalog()).content().containsOnlyOnce(" closed ");
  }

  @Test
  void aCatalogThatIsLostFailsNeitherACommitNorTheClose() throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      Files.delete(files.catalog());
      discard(volumes, 0, 1);
    }
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.message("set_transaction_id 0 1");
    }
    assertThat(files.catalog()).doesNotExist();
  }

  /// Like a kernel commit, which leaves the recorded roots intact.
  @Test
  void shutdownRecordIsIgnoredAfterAForeignCommit() throws IOException {
    try (var volumes =
        ThinVolumeManager.open(files.withCatalog(directory.resolve("other")), null)) {
      volumes.message("create_snap 7 0");
    }
    image = MetadataImage.of(files.metadata());

    var best = bestWithoutSuperblock();

    assertThat(best.noted()).isFalse();
    assertThat(best.block()).isEqualTo(image.u64(0, MAPPING_ROOT));
  }

  @Test
  void shutdownRecordIsIgnoredAfterThinRestore() throws IOException {
    var xml = Files.writeString(directory.resolve("dump.xml"), dump);
    ExternalTool.named("thin_restore").run("-i", xml, "-o", files.metadata()).expectSuccess();
    image = MetadataImage.of(files.metadata());

    assertThat(bestWithoutSuperblock().noted()).isFalse();
  }

  /// Returns the root that a repair of [#image] would select.
  private RootCandidate bestWithoutSuperblock() throws IOException {
    try (var device = new MemoryDevice(image.blocks() * MetadataImage.BLOCK);
        var data = FileDevice.open(files.data(), FileDevice.AccessMode.READ_ONLY);
        var catalog = VolumeCatalog.open(files.catalog())) {
      for (long block = 1; block < image.blocks(); block++) {
        device.write(block * MetadataImage.BLOCK, image.block(block));
      }
      return new PoolMetadataRepairer(device, catalog, data, 0, PoolProgressMonitor.NONE)
          .findDevices(0)
          .getFirst();
    }
  }

  private static void discard(ThinVolumeManager volumes, long block, long count)
      throws IOException {
    try (var db = volumes.open("db")) {
      db.discard(block * BLOCK, count * BLOCK);
      db.flush();
    }
  }

  @Test
  void damagedLastCommitIsPreferredToAnIntactOlderOne() throws IOException {
    long root = image.rootOf(0);
    long last = image.u64(0, MAPPING_ROOT);
    wipe(image.u64(root, image.value(root, 1, 8)), 0);

    assertThat(repair(0, 0).candidates().getFirst().block()).isEqualTo(last);
    assertServes();
  }

  @Test
  void anotherCandidateCanBeChosen() throws IOException {
    wipe(0);
    long older;
    try (var recovery = new PoolMetadataRecovery(files, null, 0)) {
      older =
          recovery.repair(0, 0, PoolProgressMonitor.NONE).candidates().stream()
              .filter(candidate -> candidate.deviceCount() == 2)
              .findFirst()
              .orElseThrow()
              .block();
    }
    assertThatThrownBy(() -> repair(511, 0)).hasMessageContaining("not a root candidate");

    assertThat(repair(older, 0).losses())
        .containsExactly(new DataLoss("logs", 2, DataLoss.Kind.GONE, 0, 10 * BLOCK));
  }

  @Test
  void withoutTheTopLevelThePreviousCommitIsUsedAndLossesAreReported() throws IOException {
    wipe(image.u64(0, MAPPING_ROOT));

    assertThat(repair(0, 0).losses())
        .containsExactly(new DataLoss("logs", 2, DataLoss.Kind.UNCERTAIN, 0, 10 * BLOCK));
    assertServes();
  }

  @Test
  void withoutDetailsAndSpaceMapsNothingIsLost() throws IOException {
    wipe(image.u64(0, DETAILS_ROOT), image.dataBitmap(), image.metadataBitmap());

    assertThat(repair(0, 0).losses()).isEmpty();
    assertSameMappings();
    assertServes();
  }

  @Test
  void truncatedFileRegainsItsSize() throws IOException {
    Files.write(files.metadata(), Arrays.copyOf(Files.readAllBytes(files.metadata()), 1 << 20));

    repair(0, 0);

    assertThat(files.metadata()).hasSize(2 << 20);
    assertSameMappings();
  }

  @Test
  void theSizeOfADataBlockIsNeverGuessed() throws IOException {
    wipe(0);
    assertThatThrownBy(() -> repair(0, 2 * BLOCK)).hasMessageContaining("not 131072");
    Files.delete(files.catalog());
    assertThatThrownBy(() -> repair(0, 0)).hasMessageContaining("--block-size");

    repair(0, BLOCK);

    assertSameMappings();
  }

  @Test
  void aSecondRepairIsRefusedButOneThatWasKilledIsDoneAgain() throws IOException {
    wipe(0);
    Files.createLink(directory.resolve("pool.meta.damaged"), files.metadata());
    Files.writeString(directory.resolve("pool.meta.rebuilding"), "half");
    repair(0, 0);

    assertThatThrownBy(() -> repair(0, 0))
        .isInstanceOf(StorageException.AlreadyExists.class)
        .hasMessageContainingAll("pool.meta.damaged", "only if nothing was written since");
  }

  @Test
  void dumpRestoresAPoolWithoutRoots() throws IOException {
    Files.write(files.metadata(), new byte[1 << 20]);
    assertThatThrownBy(() -> repair(0, 0)).hasMessageContaining("restore-pool");
    Files.delete(files.metadata());

    assertThat(restore(dump).kept()).isNull();
    assertServes();
  }

  @Test
  void aBlankDeviceTakesTheResultOnce() throws IOException {
    wipe(image.dataBitmap());
    var spare = Files.write(directory.resolve("spare"), new byte[3 << 20]);
    try (var recovery = new PoolMetadataRecovery(files, spare, 0)) {
      recovery.repair(0, 0, PoolProgressMonitor.NONE);
      recovery.install(PoolProgressMonitor.NONE);
    }

    ThinTools.expectClean(spare);
    assertThat(mappings(ThinDump.dumpWithLumeo(spare))).isEqualTo(mappings(dump));
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).isClean()).isFalse();
    try (var again = new PoolMetadataRecovery(files, spare, 0)) {
      assertThatThrownBy(() -> again.repair(0, 0, PoolProgressMonitor.NONE))
          .isInstanceOf(StorageException.AlreadyExists.class);
    }
  }

  @SeededTest(seeds = 3)
  void ourDumpAndTheirsAreRestoredToTheSameContent(Random random) throws IOException {
    history(random);
    for (var xml : List.of(dump, ThinTools.dump(files.metadata()))) {
      restore(xml);
      assertThat(ThinDump.parse(ThinDump.dumpWithLumeo(files.metadata())))
          .isEqualTo(ThinDump.parse(dump));
      Files.delete(directory.resolve("pool.meta.replaced"));
    }
  }

  @SeededTest(seeds = 5)
  void everyMappingIsKeptOrReportedLost(Random random) throws IOException {
    history(random);
    long topLevel = image.u64(0, MAPPING_ROOT);
    wipe(random.longs(100, 1, image.blocks()).filter(block -> block != topLevel).toArray());

    var losses = repair(0, 0).losses();

    var expected = mappings(dump);
    for (var loss : losses) {
      long end =
          loss.lengthBytes() == null ? Long.MAX_VALUE : loss.offsetBytes() + loss.lengthBytes();
      expected.get(loss.thinId()).subMap(loss.offsetBytes() / BLOCK, end / BLOCK).clear();
    }
    assertThat(mappings(ThinDump.dumpWithLumeo(files.metadata()))).isEqualTo(expected);
  }

  /// Unshared, they would need 2,700 of the 512 blocks; and their top-level tree has two levels.
  @Test
  void hundredsOfSnapshotsInAFlatDumpShareAgainAndAreFoundWithoutASuperblock() throws IOException {
    var xml =
        new StringBuilder("<?xml version='1.0'?><!-- a > b -->")
            .append(dump.lines().findFirst().orElseThrow());
    for (int id = 10; id < 310; id++) {
      xml.append(
              "<device dev_id='%d' mapped_blocks='2000' transaction='0' creation_time='0' snap_time='1'>"
                  .formatted(id))
          .append(
              "<range_mapping origin_begin='5000000000' data_begin='0' length='2000' time='0'/></device>");
    }

    assertThat(restore(xml + "</superblock>").losses())
        .extracting(DataLoss::volume)
        .containsExactly("db", "monday", "logs");

    assertThat(ThinDump.dumpWithLumeo(files.metadata())).contains("origin_begin=\"5000000000\"");
    Files.delete(files.catalog());
    image = MetadataImage.of(files.metadata());
    wipe(0);
    assertThat(repair(0, BLOCK).deviceCount()).isEqualTo(300);
  }

  /// Large enough for two threads to read, and for the new metadata to be written in parts.
  @Test
  void millionsOfMappingsAreRestoredCheckedDumpedAndRepaired() throws IOException {
    var xml =
        """
        <superblock uuid="" time="0" transaction="0" version="2" data_block_size="128" nr_data_blocks="2100000">
          <device dev_id="9" mapped_blocks="2100000" transaction="0" creation_time="0" snap_time="0">
            <range_mapping origin_begin="0" data_begin="0" length="2100000" time="0"/>
          </device>
        </superblock>
        """;
    Files.delete(files.catalog());
    grow(files.data(), 2_100_000 * BLOCK);
    assertThatThrownBy(() -> restore(xml)).hasMessageContaining("--meta-size");
    grow(files.metadata(), 36 << 20);

    restore(xml);

    assertThat(ThinDump.dumpWithLumeo(files.metadata())).isEqualTo(xml);
    new MetadataFileCorruptor(files.metadata()).damage(1000L * MetadataImage.BLOCK);
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).problems()).hasSize(1);
    assertThatThrownBy(() -> ThinDump.dumpWithLumeo(files.metadata()))
        .hasMessageContaining("block 1000");
    assertThat(repair(0, 0).dataBlocksUsed()).isEqualTo(2_100_000 - 252);
  }

  @Test
  void aDumpThatIsWrongChangesNothing() throws IOException {
    var before = Files.readAllBytes(files.metadata());
    Map.of(
            "unexpected end of file", dump.replace("</superblock>", ""),
            "after the closing tag", dump + dump,
            "the data device has only", dump.replace("\"3000\"", "\"3001\""),
            "data_begin is not a number", dump.replace("data_begin=\"1\"", "data_begin=\"2999\""),
            "is out of order", dump.replace("origin_begin=\"1\"", "origin_begin=\"0\""),
            "but its mapped_blocks is", dump.replaceAll("<single.*", ""),
            "duplicate device 0", dump.replace("dev_id=\"1\"", "dev_id=\"0\""),
            "<ref> to an undefined name", dump.replaceAll("<single.*", "<ref name='x'/>"),
            "unexpected <double_mapping>", dump.replace("single_", "double_"),
            "but the pool's is 65536", dump.replace("\"128\"", "\"256\"").replace("3000", "1000"))
        .forEach((why, xml) ->
            assertThatThrownBy(() -> restore(xml))
                .isInstanceOf(StorageException.InvalidArgument.class)
                .hasMessageStartingWith("line ")
                .hasMessageContaining(why));

    assertThat(Files.readAllBytes(files.metadata())).isEqualTo(before);
    assertThat(directory).isDirectoryNotContaining("glob:**/pool.meta.*");
  }

  /// The one on the path, which on Debian 12 is 0.9.0.
  @Test
  void outputOfTheDistributionsThinRepairIsUsable() throws IOException {
    var damaged = Files.move(files.metadata(), directory.resolve("damaged"));
    Files.write(files.metadata(), new byte[2 << 20]);
    ExternalTool.named("thin_repair").run("-i", damaged, "-o", files.metadata()).expectSuccess();

    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).isClean()).isTrue();
    assertThat(OfflineMetadataTools.clearNeedsCheck(files, PoolProgressMonitor.NONE).staleHints())
        .isZero();
    assertServes();
  }

  private void history(Random random) throws IOException {
    try (var device = new MemoryDevice(2 << 20)) {
      var model = new SharingModel(random, device, new NullDataDevice(3000 * BLOCK));
      for (int commit = 0; commit < 12; commit++) {
        model.nextCommit();
      }
      model.close();
      image = MetadataImage.of(device);
    }
    image.save(files.metadata());
    Files.delete(files.catalog());
    dump = ThinDump.dumpWithLumeo(files.metadata());
    grow(files.data(), ThinDump.parse(dump).dataBlocks() * BLOCK);
  }

  private static void grow(Path file, long sizeBytes) throws IOException {
    try (var device = FileDevice.open(file, FileDevice.AccessMode.READ_WRITE)) {
      device.extend(sizeBytes);
    }
  }

  private void wipe(long... blocks) throws IOException {
    for (long block : blocks) {
      image.block(block).fill((byte) 0);
    }
    image.save(files.metadata());
  }

  private PoolMetadataRecoveryReport repair(long root, long blockBytes) throws IOException {
    try (var recovery = new PoolMetadataRecovery(files, null, 0)) {
      return installed(recovery, recovery.repair(root, blockBytes, PoolProgressMonitor.NONE));
    }
  }

  private PoolMetadataRecoveryReport restore(String xml) throws IOException {
    try (var recovery = new PoolMetadataRecovery(files, null, 0)) {
      return installed(
          recovery,
          recovery.restore(
              Files.writeString(directory.resolve("dump.xml"), xml), PoolProgressMonitor.NONE));
    }
  }

  private PoolMetadataRecoveryReport installed(
      PoolMetadataRecovery recovery, PoolMetadataRecoveryReport report) throws IOException {
    recovery.install(PoolProgressMonitor.NONE);
    ThinTools.expectClean(files.metadata());
    return report;
  }

  private void assertSameMappings() throws IOException {
    assertThat(mappings(ThinDump.dumpWithLumeo(files.metadata()))).isEqualTo(mappings(dump));
  }

  private static Map<Integer, NavigableMap<Long, Long>> mappings(String xml) {
    var mappings = new TreeMap<Integer, NavigableMap<Long, Long>>();
    ThinDump.parse(xml).devices().forEach((id, device) -> mappings.put(id, device.mappings()));
    return mappings;
  }

  /// The names are there, and a write to a shared block leaves the snapshot alone.
  private void assertServes() throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      write(volumes, "db", WRITTEN - 1, WRITTEN + 1, 9);
      assertThat(read(volumes, "db", 0)).isEqualTo(2);
      assertThat(read(volumes, "db", WRITTEN - 1)).isEqualTo(9);
      assertThat(read(volumes, "monday", WRITTEN - 1)).isEqualTo(1);
      assertThat(read(volumes, "logs", 0)).isEqualTo(3);
    }
    ThinTools.expectClean(files.metadata());
  }

  private static void write(ThinVolumeManager volumes, String name, long begin, long end, int value)
      throws IOException {
    try (var device = volumes.open(name)) {
      for (long block = begin; block < end; block++) {
        device.write(block * BLOCK, MemorySegment.ofArray(new byte[] {(byte) value}));
      }
      device.flush();
    }
  }

  private static int read(ThinVolumeManager volumes, String name, long block) throws IOException {
    try (var device = volumes.open(name)) {
      var first = new byte[1];
      device.read(block * BLOCK, MemorySegment.ofArray(first));
      return first[0];
    }
  }
}
