package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.MIB;
import static io.lumeo.ceph.CephTestClient.SIZE;
import static io.lumeo.ceph.CephTestClient.snapshotOf;
import static io.lumeo.ceph.CephTestClient.tags;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/// The suite on the installed Ceph, and what only a real one shows. With `-Drewrite=true` it
/// records the answers for [RecordedCephTest].
@Nightly
class RealCephIT extends CephDriverContract {
  /// Each scan costs a second of CPU time.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

  private CephTestCluster rig;
  private Path directory;

  CephTestCluster.Release release() {
    return CephTestCluster.Release.INSTALLED;
  }

  @Override
  CephTestClient open(Path own) throws Exception {
    directory = own;
    rig = CephTestCluster.start(own.resolve("c"), release());
    return client(rig.commands(), CephTestCluster.POOL);
  }

  private CephTestClient client(CommandRunner host, String pool) throws StorageException {
    var options = new HashMap<>(rig.options());
    options.put("pools", pool);
    return CephTestClient.of(host, options, directory.resolve("state"), InstantSource.system());
  }

  @Override
  void createTenant() {
    rig.rbd("namespace", "create", "rbd/tenant");
  }

  @AfterAll
  void end() {
    rig.close();
  }

  /// A host on which the programs of Ceph are changed before they run.
  private CommandRunner changing(UnaryOperator<List<String>> change) {
    var real = rig.commands();
    return ScriptedCommandRunner.answering(it -> {
      try {
        return real.run(
            RecordCopy.of(it).set(HostCommand::arguments).to(change.apply(it.arguments())).build());
      } catch (HostCommandException | InterruptedException e) {
        throw new AssertionError(e);
      }
    });
  }

  @Test
  void readsImagesCreatedByOtherTools() throws Exception {
    var pool = RecordedCephTest.POOL;
    rig.createPool(pool);
    rig.ceph("osd", "pool", "set-quota", pool, "max_bytes", 256 * MIB);
    rig.ceph("osd", "pool", "set", pool, "min_size", 1);
    rig.rbd("namespace", "create", pool + "/tenant");
    rig.rbd("create", "--size", "16M", pool + "/golden");
    var ceph = client(rig.commands(), pool);
    ceph.write(pool + "/golden", 0, 8192, 1);
    rig.rbd("snap", "create", pool + "/golden@base");
    rig.rbd("snap", "protect", pool + "/golden@base");
    ceph.write(pool + "/golden", 8 * MIB, 4096, 2);
    rig.rbd("clone", "--rbd-default-clone-format=2", pool + "/golden@base", pool + "/tenant/vm");
    rig.rbd("create", "--size", "1M", pool + "/old");
    rig.rbd("trash", "mv", pool + "/old");
    ceph.apply(new Change.CreateVolume(ceph.pool(pool), "ours", MIB, tags("a".repeat(100))));
    rig.ceph("osd", "set", "noout");
    var identity = new ArrayList<String>();
    CephSettings.of("ceph", rig.options())
        .connectionOptions()
        .forEach((option, value) -> identity.addAll(List.of("--" + option, value)));
    var transcript = new CommandTranscript();

    RecordedCephTest.expectTheExample(
        transcript.recording(
            changing(line -> Stream.concat(line.stream(), identity.stream()).toList())),
        directory);

    rig.ceph("osd", "unset", "noout");
    if (Boolean.getBoolean("rewrite")) {
      var file =
          RecordedCephTest.fileOf(
              rig.rbd("--version").replaceAll("(?s)ceph version (\\d+).*", "$1"));
      Files.createDirectories(file.getParent());
      transcript.write(file);
    }
  }

  private static void awaitPool(CephTestClient ceph, HealthStatus.State state) {
    await()
        .pollInterval(POLL_INTERVAL)
        .until(() -> ceph.system().inventory().pools().getFirst().health().state() == state);
  }

  @Test
  void snapshotsSurviveAnOsdFailureThatIsReported() throws StorageException {
    rig.createPool("steady");
    var ceph = client(rig.commands(), "steady");
    var image = ceph.create(ceph.pool("steady"), "survivor");
    ceph.write("steady/survivor", 0, (int) (8 * MIB), 6);
    awaitUsed(ceph, "steady", 8 * MIB);
    rig.daemons().osds().get(1).kill();
    try {
      await()
          .pollInterval(POLL_INTERVAL)
          .until(() -> rig.ceph("osd", "pool", "stats", "steady").contains("degraded (33.333%)"));
      awaitPool(ceph, HealthStatus.State.DEGRADED);

      assertThat(usedBytes(ceph, "steady")).as("it does not seem to grow").isLessThan(9 * MIB);
      assertThat(ceph.contentOf(ceph.snapshot(image, "meanwhile")).get(0)).isEqualTo((byte) 6);
      assertThat(ceph.problems())
          .filteredOn(it -> it.subject().equals("OSD_DOWN"))
          .singleElement()
          .satisfies(it -> assertThat(it.detail()).contains("1 osds down", "osd.1"));
    } finally {
      rig.daemons().restartOsd(1);
    }
    awaitPool(ceph, HealthStatus.State.OK);
  }

  private static long usedBytes(CephTestClient ceph, String pool) throws StorageException {
    return ceph.system().inventory().pool(pool).orElseThrow().data().usedBytes();
  }

  private static void awaitUsed(CephTestClient ceph, String pool, long bytes) {
    await().pollInterval(POLL_INTERVAL).until(() -> usedBytes(ceph, pool) >= bytes);
  }

  @Test
  void aFullPoolIsDetectedAllowsDeletionAndGrows() throws StorageException {
    rig.createPool("small");
    var ceph = client(rig.commands(), "small");
    var pool = ceph.pool("small");
    var image = ceph.create(pool, "glutton");
    ceph.write("small/glutton", 0, (int) (8 * MIB), 1);
    var snapshot = ceph.snapshot(image, "fat");
    rig.ceph("osd", "pool", "set-quota", "small", "max_bytes", 4 * MIB);
    awaitPool(ceph, HealthStatus.State.OUT_OF_SPACE);

    assertThatThrownBy(() -> ceph.snapshot(image, "more")).isInstanceOf(OutOfSpace.class);
    assertThat(ceph.volume(image).data()).isNotNull();
    ceph.apply(new Change.Delete(snapshot));
    ceph.apply(new Change.ExtendPoolData(pool, 64 * MIB));

    awaitPool(ceph, HealthStatus.State.OK);
    ceph.snapshot(image, "more");
  }

  @Test
  void imagesWithAnErasureCodedDataPoolAreCountedClonedAndCopied() throws StorageException {
    rig.createPool("headers");
    rig.createErasureCodedPool("coded");
    rig.rbd("create", "--size", SIZE + "B", "--data-pool=coded", "headers/db");
    var ceph = client(rig.commands(), "headers");
    ceph.write("headers/db", 4 * MIB - 4096, (int) (2 * MIB), 1);
    var image = ceph.volume("headers/db");
    var coded = image.dataPool();
    var snapshot = ceph.snapshot(image.uuid(), "monday");

    var clone = ceph.createFrom(new Change.CreateClone(snapshot, "twin", true, tags()), snapshot);
    rig.rbd("config", "pool", "set", "headers", "rbd_default_data_pool", "coded");
    rig.rbd("namespace", "create", "headers/copies");
    var copy =
        new SnapshotCopier(ceph.system(), ceph.system(), (_, change) -> ceph.apply(change))
            .copy(
                new SnapshotCopyRequest(
                    snapshot, ceph.pool("headers/copies"), "copy", tags(), "copy"),
                ProgressMonitor.none())
            .volume();

    var seen = ceph.system().basicInventory();
    assertThat(seen.pool(coded).orElseThrow().name()).isEqualTo("coded");
    for (var uuid : List.of(clone, copy)) {
      assertThat(seen.volume(uuid).orElseThrow().dataPool()).isEqualTo(coded);
      assertThat(ceph.contentOf(uuid).mismatch(ceph.content("headers/db"))).isNegative();
    }
    awaitUsed(ceph, coded, 4 * MIB);
  }

  @Test
  void mountedFileSystemsGrowWithTheirImagesAndAreTrimmed() throws Exception {
    try (var host = RbdClientVm.boot(rig)) {
      var ceph = client(host, CephTestCluster.POOL);
      for (var kind : List.of("krbd-ext4", "krbd-xfs", "nbd-ext4")) {
        var image =
            ceph.createFrom(new Change.CreateVolume(pool(), kind, 32 * MIB, tags()), pool());
        host.mountNew("rbd/" + kind, kind.replaceAll("-.*", ""), kind.replaceAll(".*-", ""));

        ceph.apply(new Change.ExtendVolume(image, 96 * MIB, Change.FileSystemResize.GROW));

        host.shell("fallocate --length 40M '%s/large'".formatted(RbdClientVm.mountPoint(kind)));
      }
      var mountPoint = RbdClientVm.mountPoint("krbd-ext4");
      var image = ceph.volume("rbd/krbd-ext4");
      var fileSystem = Objects.requireNonNull(image.fileSystem());
      assertThat(fileSystem.mountPoint()).isEqualTo(mountPoint);
      assertThat(Objects.requireNonNull(fileSystem.usage()).sizeBytes()).isGreaterThan(64 * MIB);
      assertThatThrownBy(() -> ceph.apply(new Change.ShrinkVolume(image.uuid(), MIB)))
          .hasMessageContaining("is in use by /dev/rbd0");

      host.shell("cd '%s'; yes | head -c 8M >large; sync; rm large; sync".formatted(mountPoint));
      assertThat(bytesNotZero("rbd/krbd-ext4")).isGreaterThan(8 * MIB);
      ceph.apply(new Change.Trim(image.uuid()));

      assertThat(bytesNotZero("rbd/krbd-ext4")).isLessThan(2 * MIB);
    }
  }

  /// `rbd du` counts whole objects, and the kernel's discards seldom remove one.
  private long bytesNotZero(String spec) throws IOException {
    var bytes = Files.readAllBytes(export(spec));
    return IntStream.range(0, bytes.length).filter(at -> bytes[at] != 0).count();
  }

  private Path export(String spec) throws IOException {
    var file = directory.resolve("exported");
    Files.deleteIfExists(file);
    rig.rbd("export", "--no-progress", spec, file);
    return file;
  }

  @Test
  void mountedImagesOfTwoPoolsAreFrozenAtOneInstantUnderAWriter() throws Exception {
    rig.createPool("other");
    try (var host = RbdClientVm.boot(rig)) {
      var ceph = client(host, "rbd,other");
      var first = ceph.create(pool(), "first");
      var second = ceph.create(ceph.pool("other"), "second");
      var idle = ceph.create(pool(), "idle");
      host.mountNew("rbd/first", "krbd", "ext4");
      host.mountNew("other/second", "nbd", "ext4");
      host.startCounting("first", "second");

      ceph.apply(
          new Change.CreateSnapshots(
              List.of(
                  snapshotOf(idle, "idle-1"),
                  snapshotOf(second, "second-1"),
                  snapshotOf(first, "first-1"))));

      long counted = countedInClean("other/second@second-1");
      assertThat(counted).isPositive();
      assertThat(countedInClean("rbd/first@first-1")).isBetween(counted, counted + 1);
      host.awaitCounted("second", counted + 2);
    }
  }

  /// How far the writer had come in a snapshot of an ext4, which must have been frozen.
  private long countedInClean(String spec) throws IOException {
    var file = export(spec);
    assertThat(ExternalTool.named("dumpe2fs").run("-h", file).expectSuccess().stdout())
        .contains("has_journal")
        .doesNotContain("needs_recovery");
    ExternalTool.named("e2fsck").run("-fn", file).expectSuccess();
    return ExternalTool.named("debugfs").run("-R", "cat count", file).stdout().lines().count();
  }
}
