package io.lumeo.server;

import static io.lumeo.server.ClusterFixture.BLOCK;
import static io.lumeo.server.ClusterFixture.EXTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.storage.SpaceUsageExplanation;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// The shared commands and the driver behind them, on a real cluster.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
class ClusterVolumesTest {
  private Path directory;
  private ClusterFixture cluster;

  @BeforeAll
  void start(@TempDir(factory = TmpfsTempDirFactory.class) Path own) throws Exception {
    directory = own;
    cluster = ClusterFixture.start(own, 1, 3);
  }

  @AfterEach
  void empty() throws Exception {
    cluster.empty();
  }

  @AfterAll
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  void aVolumeHasTheOptionsThatItWasGivenAndAnAddress() {
    cluster.lumeo("volume create db 512M -O replicas=2,thick -O prefer-local=datanode-3");

    assertThat(cluster.lumeo("volume show db"))
        .containsPattern("replicas: +2")
        .containsPattern("thick: +yes")
        .containsPattern("exclusive: +512 MiB");
    assertThat(cluster.lumeo("volume list"))
        .containsPattern("db +volume +512 MiB +0 B +512 MiB +512 MiB +-");
    assertThat(cluster.lumeo("cluster extents db").lines().skip(1))
        .hasSize(2)
        .allSatisfy(line -> assertThat(line).contains("thick", "512 MiB", "datanode-3"));
    assertThat(cluster.lumeo("cluster extents db")).containsPattern("^ *SLOT +EXTENT ");
    assertThat(cluster.lumeo("volume export db"))
        .containsPattern("^nbd\\+unix:///[-0-9a-f]{36}\\?")
        .contains("?socket=" + cluster.nodes().layout().directory().nbdSocket())
        .contains("file.reconnect-delay=2147483647", "<reconnect delay='600'/>");
  }

  @Test
  void mountAndExtentsResolveFullAddress() {
    cluster.lumeo("volume create db 8M");
    cluster.lumeo("volume create web 8M");
    cluster.lumeo("snapshot create db@monday");

    assertThat(cluster.run("volume mount db@latest DIR --dry-run").output())
        .contains("mount 'monday'");
    for (var wrong : List.of("web@monday", "db@web", "elsewhere/db")) {
      assertThat(cluster.refused(ExitCode.NOT_FOUND, "volume mount %s DIR -n".formatted(wrong)))
          .contains(wrong);
      assertThat(cluster.refused(ExitCode.NOT_FOUND, "volume umount " + wrong)).contains(wrong);
    }
    var named = "volume mount cluster:db@latest DIR -n --config DIR/c/lumeo.yaml";
    assertThat(LumeoInProcess.run(named, directory).output()).contains("mount 'monday'");
    assertThat(
            LumeoInProcess.run("cluster adopt 1 new --over DIR/c:web@monday", directory).output())
        .contains("web@monday")
        .doesNotContain("no cluster found");
    assertThat(cluster.refused(ExitCode.USAGE, "cluster adopt 1 east:new --over west:db@monday"))
        .contains("name different systems");
    var gateway = cluster.nodes().nbdSocket(1).getParent();
    assertThat(
            LumeoInProcess.run("volume mount db@monday DIR -n --dir " + gateway, directory)
                .output())
        .contains("mount 'db@monday'");
    var blind = LumeoInProcess.run("volume mount elsewhere/db DIR -n --dir " + gateway, directory);
    assertThat(blind.exitCode()).isEqualTo(ExitCode.USAGE.code());
    assertThat(blind.output()).contains("cannot resolve");
    var extents = LumeoInProcess.run("cluster extents DIR/c:db@latest", directory);
    assertThat(extents.exitCode()).as(extents.output()).isZero();
  }

  @Test
  void theDoctorsCommandsRunOutsideTheClustersDirectory() throws Exception {
    cluster.lumeo("volume create old 8M");
    cluster.apply(new Change.Trash(cluster.volume("old").uuid(), Duration.ZERO));

    var purge =
        await()
            .until(
                () ->
                    cluster
                        .run("doctor")
                        .output()
                        .lines()
                        .map(String::strip)
                        .filter(line -> line.startsWith("$ lumeo trash purge "))
                        .findFirst(),
                Optional::isPresent)
            .orElseThrow();

    var pasted = LumeoInProcess.run(purge.substring("$ lumeo ".length()) + " --yes", directory);
    assertThat(pasted.exitCode()).as("%s: %s", purge, pasted.output()).isZero();
    assertThat(cluster.system().inventory().volumes()).isEmpty();
  }

  @Test
  void theFenceOfAMigrationIsRefusedUnderALeaseAndChangesNoContent() throws Exception {
    cluster.lumeo("volume create db 8M");
    cluster.write("db", 0, 7);
    var fence = new Change.Activate(cluster.volume("db").uuid(), false);
    try (var _ = cluster.connect("db")) {
      assertThatThrownBy(() -> cluster.apply(fence)).isInstanceOf(StorageException.Busy.class);
    }
    cluster.awaitUnused("db");

    cluster.apply(fence);

    assertThat(cluster.system().inventory().volumes()).hasSize(1);
    assertThat(cluster.read("db", 0)).isEqualTo(7);
  }

  @Test
  void invalidRequestIsRejectedUpFrontInOneLine() {
    cluster.lumeo("volume create db 1G");

    assertThat(cluster.refused(ExitCode.USAGE, "volume create a 1G -O copies=2"))
        .contains("replicas, min-replicas");
    assertThat(cluster.refused(ExitCode.USAGE, "volume create a 1G -O replicas=4"))
        .contains("from 1 to 3");
    assertThat(cluster.refused(ExitCode.USAGE, "volume create a,b 1G"))
        .contains("invalid volume name");
    assertThat(cluster.refused(ExitCode.USAGE, "volume create a 100000001"))
        .contains("multiple of 512");
    cluster.refused(ExitCode.EXISTS, "volume create db 1G --dry-run");
    cluster.refused(ExitCode.OUT_OF_SPACE, "volume create a 1T -O thick --dry-run");
    cluster.refused(ExitCode.UNSUPPORTED, "volume create a 1G -O quota=1M");
    cluster.refused(ExitCode.UNSUPPORTED, "volume resize db 512M --yes");
    assertThat(cluster.lumeo("volume list")).hasLineCount(2);
  }

  @Test
  void propertiesOfTheMastersAndOfTheGatewaysAreSetTogether() {
    cluster.lumeo("volume create db 8M -O thick");
    cluster.lumeo("snapshot create db@monday");
    assertThat(cluster.refused(ExitCode.UNSUPPORTED, "volume set db max-iops=500 thick=false"))
        .contains("fixed at creation");
    cluster.refused(ExitCode.USAGE, "volume set db max-iops=500 replicas=1 min-replicas=2");
    assertThat(cluster.lumeo("volume get db max-iops")).containsPattern("none +default");

    cluster.lumeo("volume set db max-iops=500 replicas=2 min-replicas=2");
    assertThat(cluster.lumeo("volume get db"))
        .containsPattern("max-iops +500 +local")
        .containsPattern("min-replicas +2 +local")
        .containsPattern("thick +true +local")
        .doesNotContain("quota");
    assertThat(cluster.lumeo("volume get db@monday replicas")).containsPattern("2 +inherited");
    cluster.lumeo("volume set db min-replicas=default");
    assertThat(cluster.lumeo("volume get db min-replicas")).containsPattern("auto +default");
    assertThat(cluster.lumeo("pool get")).contains("no properties");
    assertThat(cluster.refused(ExitCode.UNSUPPORTED, "pool set auto-extend=on"))
        .contains("add storage");
  }

  @Test
  void volumeIsSnapshottedClonedRolledBackRenamedAndRestoredFromTrash() throws Exception {
    cluster.lumeo("volume create db 1G --tag prod");
    cluster.write("db", 0, 1);
    cluster.lumeo("snapshot create db@monday");
    cluster.write("db", 0, 2);

    cluster.lumeo("volume clone db@monday test");
    cluster.lumeo("snapshot rollback db@monday --yes");
    cluster.lumeo("volume resize db +1G");
    cluster.lumeo("volume rename db main");
    cluster.lumeo("volume delete main");
    assertThatThrownBy(() -> cluster.connect("main")).isInstanceOf(IOException.class);
    cluster.lumeo("trash restore main");

    assertThat(cluster.read("main", 0)).isEqualTo(1);
    assertThat(cluster.read("test", 0)).isEqualTo(1);
    assertThat(cluster.lumeo("volume list"))
        .containsPattern("main +volume +2 GiB .* prod")
        .containsPattern("test +clone .* monday");
    assertThat(cluster.lumeo("audit list"))
        .contains("volume.rollback", "volume.delete", "trash.restore");
  }

  @Test
  void severalVolumesAreSnapshottedInOneDecisionOrNotAtAll() throws Exception {
    cluster.lumeo("volume create data 1G");
    cluster.lumeo("volume create log 1G");
    cluster.apply(together("taken", "taken"));
    long before = sequence();

    assertThatThrownBy(() -> cluster.apply(together("a", "taken")))
        .isInstanceOf(StorageException.AlreadyExists.class);
    cluster.apply(together("a", "b"));

    assertThat(sequence()).isEqualTo(before + 1);
    assertThat(cluster.volume("a").createdAt()).isEqualTo(cluster.volume("b").createdAt());
  }

  private long sequence() throws StorageException {
    return cluster.system().inventory().pools().getFirst().sequence();
  }

  private Change together(String ofData, String ofLog) throws StorageException {
    return new Change.CreateSnapshots(
        List.of(
            new Change.CreateSnapshot(
                cluster.volume("data").uuid(), ofData, null, true, true, new TreeSet<>()),
            new Change.CreateSnapshot(
                cluster.volume("log").uuid(), ofLog, null, true, true, new TreeSet<>())));
  }

  @Test
  void volumeInUseIsNotDeletedButItsSnapshotHasWrittenData() throws Exception {
    cluster.lumeo("volume create db 1G");
    try (var device = cluster.connect("db")) {
      device.write(0, MemorySegment.ofArray(new byte[] {5}));

      assertThat(cluster.refused(ExitCode.BUSY, "volume delete db --wait 0s"))
          .contains("gateway-1");
      cluster.lumeo("snapshot create db@live");
    }

    assertThat(cluster.read("live", 0)).isEqualTo(5);
  }

  @Test
  void aHoldThatComesAfterThePlanStillKeepsTheSnapshot() throws Exception {
    cluster.lumeo("volume create db 1G");
    cluster.lumeo("snapshot create db@monday");
    var uuid = cluster.volume("monday").uuid();
    var plan = cluster.system().plan(new Change.Delete(uuid));
    var tags = cluster.volume("monday").tags();

    cluster.apply(
        new Change.SetTags(uuid, new TreeSet<>(Set.of(VolumeTags.hold("audit"))), new TreeSet<>()));

    assertThatThrownBy(() -> cluster.system().apply(plan, ProgressMonitor.none()))
        .hasMessageContaining("held by audit");
    assertThatThrownBy(() ->
            cluster.submit(
                List.of(
                    new ClusterVolumeChange.RequireTags(uuid, tags),
                    new ClusterVolumeChange.Delete(uuid))))
        .as("the masters' own check, for a hold in the last moment")
        .hasMessageContaining("were modified concurrently");
  }

  @Test
  void explanationMatchesOutcome() throws Exception {
    cluster.lumeo("volume create db 512M -O thick");
    cluster.write("db", 0, 1);
    cluster.lumeo("snapshot create db@monday");
    cluster.write("db", 0, 2);
    awaitAllocated(6 * EXTENT + 3 * BLOCK);

    var alone = Set.of(cluster.volume("monday").uuid());
    assertThat(
            cluster
                .system()
                .space()
                .freedBytes(
                    Map.of("one", alone, "several", Set.of("a", "b")), ProgressMonitor.none()))
        .containsOnlyKeys("one");
    var explanation = cluster.system().space().explain(cluster.volume("monday").uuid());
    var clone =
        explanation.effects().stream()
            .filter(effect -> effect.action() == SpaceUsageExplanation.Action.THICK_CLONE)
            .findFirst()
            .orElseThrow();

    assertThat(explanation.uniqueBytes()).isEqualTo(3 * BLOCK);
    assertThat(explanation.sharedBytes()).isEqualTo(3 * EXTENT);
    assertThat(clone.eventualBytes()).isEqualTo(3 * (EXTENT - BLOCK));
    assertThat(cluster.lumeo("volume explain db"))
        .contains(
            "takes 1.5 GiB of raw space: 768 MiB exclusive and 768 MiB shared",
            "include every replica",
            "take a snapshot",
            "A thick clone shares the existing reservation",
            "Deleting it frees 768 MiB of shared space",
            "datanode-1/disk-1");
    cluster.lumeo("volume clone db@monday test -O thick");
    awaitAllocated(6 * EXTENT + 3 * BLOCK + clone.eventualBytes());
  }

  private void awaitAllocated(long bytes) {
    await()
        .untilAsserted(() ->
            assertThat(cluster.administration().scan().space().allocatedBytes()).isEqualTo(bytes));
  }

  @Test
  void aDeltaHasTheBlocksThatChangedAlsoSinceASnapshotInTheTrash() throws Exception {
    cluster.lumeo("volume create db 1G");
    cluster.write("db", 0, 1);
    cluster.write("db", BLOCK, 1);
    cluster.lumeo("snapshot create db@monday");
    cluster.lumeo("volume resize db 2G");
    cluster.write("db", 5 * EXTENT, 2);
    try (var device = cluster.connect("db")) {
      device.discard(BLOCK, BLOCK);
    }
    cluster.lumeo("snapshot create db@tuesday");
    var monday = cluster.volume("monday").uuid();
    cluster.lumeo("snapshot delete db@monday");

    assertThat(cluster.system().data().delta(cluster.volume("tuesday").uuid(), monday))
        .isEqualTo(
            new SnapshotDelta(
                List.of(new VolumeRange(5 * EXTENT, BLOCK)),
                List.of(new VolumeRange(BLOCK, BLOCK))));
  }

  @Test
  void snapshotsAreCopiedIncrementallyToPoolAndBack() throws Exception {
    cluster.lumeo("volume create db 1G");
    cluster.write("db", 0, 1);
    cluster.lumeo("snapshot create db@monday");
    cluster.write("db", 2 * EXTENT, 2);
    cluster.lumeo("snapshot create db@tuesday");
    cluster.lumeo("snapshot copy db@monday DIR/backup");
    assertThat(cluster.lumeo("snapshot copy db@tuesday DIR/backup")).contains("256 KiB");
    cluster.empty();

    cluster.lumeo("snapshot copy DIR/backup:monday cluster:");
    assertThat(cluster.lumeo("snapshot copy DIR/backup:tuesday cluster:")).contains("256 KiB");

    assertThat(cluster.volume("tuesday").isSnapshot()).isTrue();
    assertThat(cluster.read("monday", 2 * EXTENT)).isZero();
    assertThat(cluster.read("tuesday", 0)).isEqualTo(1);
    assertThat(cluster.read("tuesday", 2 * EXTENT)).isEqualTo(2);
    assertThat(cluster.lumeo("cluster nodes")).doesNotContain("admin");
  }

  @Test
  void anInspectionWritesOnlyToACloneThatIsGoneAfterwards() throws Exception {
    cluster.lumeo("volume create db 1G");
    cluster.write("db", 0, 1);
    cluster.lumeo("snapshot create db@monday");
    var options = Map.of("credentials", cluster.nodes().credentials().toString());
    var system =
        new ClusterDriver()
            .open(
                "cluster",
                options,
                directory,
                InstantSource.system(),
                (_, address, _, _) -> readThenOverwrite(address));
    var request =
        new SnapshotInspectionRequest(
            cluster.volume("monday").uuid(), true, List.of(), Map.of(), List.of(), null);

    assertThat(system.data().inspect(request, ProgressMonitor.none()).passed()).isTrue();

    assertThat(cluster.read("monday", 0)).isEqualTo(1);
    assertThat(system.inventory().volumes())
        .extracting(Volume::name)
        .containsExactly("db", "monday");
  }

  private static SnapshotInspectionReport readThenOverwrite(String address) {
    var one = new byte[1];
    try (var device =
        NbdClient.connect(UnixDomainSocketAddress.of(address.split("socket=", 2)[1]), "clone")) {
      device.read(0, MemorySegment.ofArray(one));
      device.writeThrough(0, MemorySegment.ofArray(new byte[] {9}));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new SnapshotInspectionReport(
        List.of(new SnapshotInspectionReport.CheckOutcome("read", one[0] == 1, "")), List.of());
  }

  @Test
  void tenThousandVolumesAreOneInventory() throws Exception {
    var options = ClusterVolumeChange.Options.thin(3);
    cluster.submit(
        IntStream.range(0, 10_000)
            .<ClusterVolumeChange>mapToObj(i ->
                new ClusterVolumeChange.Create(
                    new UUID(1, i).toString(), "v" + i, EXTENT, options, new TreeSet<>()))
            .toList());

    var volumes = cluster.system().inventory().volumes();

    assertThat(volumes.stream().map(Volume::name).distinct().count()).isEqualTo(10_000);
    assertThat(cluster.system().isInventoryCheap()).as("so the server keeps it").isFalse();
  }
}
