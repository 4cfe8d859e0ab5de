package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.ExtentState;
import io.lumeo.block.FileDevice;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.repair.OfflineMetadataTools;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests metadata interoperability with thin-provisioning-tools in both directions.
@Tag("persistent-data")
@Tag("thin")
class ThinToolsAcceptOurMetadataIT {
  private static final long MIB = 1 << 20;
  private static final int BLOCK = 64 << 10;
  private static final long SIZE = 64 * MIB;

  @TempDir Path directory;
  private PoolFiles files = PoolFiles.in(Path.of(""));

  /// Creates a volume, two snapshots from different times and an empty volume.
  @BeforeEach
  void makeAPool() throws IOException {
    files = PoolFiles.in(directory);
    OpenPool.format(files.metadata(), 8 * MIB, files.data(), 256 * MIB, BLOCK);
    try (var open = OpenPool.on(files.metadata(), files.data());
        var device = createThin(open, 1)) {
      write(device, 0, 300);
      open.pool().createSnapshot(new ThinDeviceId(2), new ThinDeviceId(1));
      write(device, 100, 50);
      open.pool().createSnapshot(new ThinDeviceId(3), new ThinDeviceId(1));
      write(device, 400, 20);
      device.discard(0, 10L * BLOCK);
      open.pool().createThin(new ThinDeviceId(4));
      open.pool().setTransactionId(0, 9);
    }
  }

  private static ThinDevice createThin(OpenPool open, int id) throws IOException {
    open.pool().createThin(new ThinDeviceId(id));
    return open.device(id, SIZE);
  }

  private static void write(ThinDevice device, int block, int count) throws IOException {
    for (int i = block; i < block + count; i++) {
      device.write(
          (long) i * BLOCK, MemorySegment.ofArray(DeviceContents.random(new Random(i), 512)));
    }
  }

  @Test
  void ourDumpIsTheirsWord() throws IOException {
    var ours = new ByteArrayOutputStream();
    OfflineMetadataTools.dump(files, ours, PoolProgressMonitor.NONE);
    // thin_dump writes shared mappings once, by name, but flattens the dump of a single device.
    for (int id = 1; id <= 4; id++) {
      assertThat(device(ours.toString(StandardCharsets.US_ASCII), id))
          .isEqualTo(theirDump(files.metadata(), id));
    }
    assertThat(ours.toString(StandardCharsets.US_ASCII).lines().findFirst().orElseThrow())
        .isEqualTo(ThinTools.dump(files.metadata()).lines().findFirst().orElseThrow());
  }

  private static String theirDump(Path metadata, int id) {
    return device(
        ThinTools.tool("thin_dump").run("--dev-id", id, metadata).expectSuccess().stdout(), id);
  }

  /// The metadata block numbers, and therefore the names of shared runs, may differ.
  private static void expectSameMappings(Path left, Path right) {
    for (int id = 1; id <= 4; id++) {
      assertThat(theirDump(left, id)).isEqualTo(theirDump(right, id));
    }
  }

  /// Returns a device's lines without indentation.
  private static String device(String dump, int id) {
    var start = "<device dev_id=\"" + id + "\"";
    assertThat(dump).contains(start);
    String from = dump.substring(dump.indexOf(start));
    return from.substring(0, from.indexOf("</device>")).replaceAll("\n\\s*", "\n");
  }

  @Test
  void dumpRestoreDumpIsIdempotentAndTheRestoredPoolOpens() throws IOException {
    String dump = ThinTools.dump(files.metadata());
    var xml = Files.writeString(directory.resolve("dump.xml"), dump);
    var restored = directory.resolve("restored.meta");
    FileDevice.create(restored, 8 * MIB).close();
    ThinTools.restore(xml, restored);
    ThinTools.expectClean(restored);
    expectSameMappings(restored, files.metadata());

    long before;
    try (var open = OpenPool.on(files.metadata(), files.data());
        var device = open.device(2, SIZE)) {
      before = DeviceContents.crc32c(device);
    }
    var restoredFiles = PoolFiles.of(restored, files.data());
    assertThat(ThinVolumeManager.check(restoredFiles, PoolProgressMonitor.NONE).isClean()).isTrue();
    try (var open = OpenPool.on(restored, files.data());
        var device = open.device(2, SIZE)) {
      assertThat(open.pool().status().transactionId()).isEqualTo(9);
      assertThat(DeviceContents.crc32c(device)).isEqualTo(before);
      write(device, 0, 30);
      open.pool().delete(new ThinDeviceId(1));
    }
    ThinTools.expectClean(restored);
    try (var kernel = KernelPool.activate(restored, files.data(), BLOCK)) {
      kernel.open(3, SIZE);
      kernel.sha256(3);
      kernel.close(3);
    }
    ThinTools.expectClean(restored);
  }

  @Test
  void dumpRoundTripThroughThinToolsRestoresSamePool() throws IOException {
    var xml = directory.resolve("ours.xml");
    try (var out = Files.newOutputStream(xml)) {
      OfflineMetadataTools.dump(files, out, PoolProgressMonitor.NONE);
    }
    var restored = directory.resolve("restored.meta");
    FileDevice.create(restored, 8 * MIB).close();
    ThinTools.restore(xml, restored);
    ThinTools.expectClean(restored);
    var again = new ByteArrayOutputStream();
    OfflineMetadataTools.dump(PoolFiles.ofMetadata(restored), again, PoolProgressMonitor.NONE);
    assertThat(again.toString(StandardCharsets.US_ASCII)).isEqualTo(Files.readString(xml));
  }

  @Test
  void theirRepairOfOurMetadataLosesNothing() throws IOException {
    var repaired = directory.resolve("repaired.meta");
    FileDevice.create(repaired, 8 * MIB).close();
    ThinTools.tool("thin_repair").run("-i", files.metadata(), "-o", repaired).expectSuccess();
    ThinTools.expectClean(repaired);
    expectSameMappings(repaired, files.metadata());
  }

  @Test
  void theirListCountsAsWeDo() throws IOException {
    var rows =
        ThinTools.list(files.metadata(), "DEV,MAPPED_BYTES,EXCLUSIVE_BYTES,SHARED_BYTES")
            .lines()
            .skip(1)
            .map(line -> line.strip().replaceAll("\\s+", " "))
            .toList();
    var ours = new ArrayList<String>();
    try (var open = OpenPool.on(files.metadata(), files.data())) {
      for (var details : open.pool().devices()) {
        var usage = open.pool().usage(details.id(), PoolProgressMonitor.NONE);
        ours.add(
            "%s %d %d %d"
                .formatted(
                    details.id(),
                    usage.mappedBytes(),
                    usage.exclusiveBytes(),
                    usage.sharedBytes()));
      }
    }
    assertThat(ours).containsExactlyElementsOf(rows);
  }

  /// Uses both versions, because real hosts have Debian 12's.
  @Test
  void thinDeltaMatchesLumeoSnapshotDelta() throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      for (int id = 1; id <= 4; id++) {
        volumes.freeze(new ThinDeviceId(id));
      }
    }
    for (var pair : List.of(List.of(2, 3), List.of(3, 2), List.of(3, 1), List.of(4, 1))) {
      var ours = ourDelta(pair.getFirst(), pair.getLast());
      assertThat(ours).isNotEmpty();
      for (var tool : List.of(ThinTools.tool("thin_delta"), ExternalTool.named("thin_delta"))) {
        assertThat(theirDelta(tool, pair.getFirst(), pair.getLast())).isEqualTo(ours);
      }
    }
  }

  /// Returns the changed virtual blocks and whether each is mapped.
  private SortedMap<Long, Boolean> ourDelta(int older, int newer) throws IOException {
    var blocks = new TreeMap<Long, Boolean>();
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.changes(
          "thin-" + newer,
          "thin-" + older,
          0,
          (offset, length, state) -> {
            for (long at = offset; at < offset + length; at += BLOCK) {
              blocks.put(at / BLOCK, state == ExtentState.DATA);
            }
            return true;
          });
    }
    return blocks;
  }

  private SortedMap<Long, Boolean> theirDelta(ExternalTool tool, int older, int newer) {
    var delta =
        tool.run("--thin1", older, "--thin2", newer, files.metadata()).expectSuccess().stdout();
    var blocks = new TreeMap<Long, Boolean>();
    var extent =
        Pattern.compile("<(different|right_only|left_only) begin=\"(\\d+)\" length=\"(\\d+)\"");
    extent
        .matcher(delta)
        .results()
        .forEach(found -> {
          long begin = Long.parseLong(found.group(2));
          for (long block = begin; block < begin + Long.parseLong(found.group(3)); block++) {
            blocks.put(block, !found.group(1).equals("left_only"));
          }
        });
    return blocks;
  }

  @Test
  void aLivePoolIsCheckedAndDumpedThroughItsMetadataSnapshot() throws IOException {
    try (var open = OpenPool.on(files.metadata(), files.data());
        var device = open.device(1, SIZE)) {
      open.pool().reserveMetadataSnapshot();
      write(device, 500, 100);
      open.pool().delete(new ThinDeviceId(4));
      device.flush();
      String held =
          ThinTools.tool("thin_dump").run("-m", files.metadata()).expectSuccess().stdout();
      assertThat(held).contains("dev_id=\"4\"").doesNotContain("origin_begin=\"500\"");
      open.pool().releaseMetadataSnapshot();
    }
    ThinTools.expectClean(files.metadata());
  }
}
