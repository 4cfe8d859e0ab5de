package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.MIB;
import static io.lumeo.ceph.CephTestClient.SIZE;
import static io.lumeo.ceph.CephTestClient.snapshotOf;
import static io.lumeo.ceph.CephTestClient.tags;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import io.lumeo.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the Ceph driver's validation, handling of mounted images, and recovery.
class CephPlansTest {
  private static final Duration DAY = Duration.ofDays(1);

  private InMemoryCeph host;
  private Instant now = Instant.parse("2026-03-01T00:00:00Z");
  private Path state;
  private CephTestClient ceph;
  private String pool;
  private String db;
  private String monday;

  @BeforeEach
  void begin(@TempDir Path directory) throws StorageException {
    host = new InMemoryCeph();
    state = directory;
    ceph = CephTestClient.of(host, Map.of(), directory, () -> now);
    pool = ceph.pool("rbd");
    db = ceph.create(pool, "db");
    ceph.write("rbd/db", 0, 4096, 1);
    monday = ceph.snapshot(db, "monday");
    ceph.write("rbd/db", 0, 4096, 2);
  }

  private void expectRefused(
      Change change, Class<? extends StorageException> type, String message) {
    assertThatThrownBy(() -> ceph.system().plan(change))
        .isInstanceOf(type)
        .hasMessageContaining(message);
  }

  private static Change.BeginCopy copyInto(String pool, String name, @Nullable String base) {
    return new Change.BeginCopy(
        pool, name, SIZE, base, name + "-there", "origin", Instant.EPOCH, tags());
  }

  @Test
  void rejectsInvalidChangesBeforeRunning() throws StorageException {
    var other = ceph.create(pool, "other");
    expectRefused(
        new Change.CreateVolume(pool, "db", SIZE, tags()), AlreadyExists.class, "already");
    expectRefused(
        new Change.CreateVolume(pool, "a/b", SIZE, tags()),
        InvalidArgument.class,
        "invalid volume name");
    expectRefused(
        new Change.CreateVolume(pool, "odd", 513, tags()),
        InvalidArgument.class,
        "multiple of 512");
    expectRefused(
        new Change.CreateVolume(pool, "x", SIZE, tags("a b")),
        InvalidArgument.class,
        "invalid tag");
    expectRefused(
        new Change.CreateVolume(pool, "x", SIZE, tags(), "/key", null, VolumeSettings.NONE),
        Unsupported.class,
        "encryption");
    expectRefused(snapshotOf(monday, "again"), Refused.class, "is a snapshot");
    expectRefused(snapshotOf("nothing", "x"), NotFound.class, "no longer exists");
    expectRefused(
        new Change.RollBack(other, monday, true, null), Refused.class, "not a snapshot of");
    expectRefused(
        new Change.ExtendVolume(db, MIB, FileSystemResize.LEAVE),
        InvalidArgument.class,
        "would be lost");
    expectRefused(
        new Change.ExtendVolume(db, 2 * SIZE, FileSystemResize.GROW),
        Unsupported.class,
        "is mounted on memory");
    expectRefused(new Change.ExtendPoolData(pool, 1L << 40), Unsupported.class, "no quota");
    expectRefused(
        Change.SetProperties.of(pool, PropertyTable.DISCARD, DiscardPolicy.IGNORE),
        Unsupported.class,
        "only on Lumeo pools and LVM");
    assertThat(ceph.system().plan(Change.SetProperties.ofPool(pool, PropertyValues.NONE)).isEmpty())
        .as("a growth rule leaves nothing to set")
        .isTrue();
    expectRefused(new Change.Purge(db), Refused.class, "not in the trash");
    expectRefused(new Change.Lock(db), Unsupported.class, "does not support lock");
    expectRefused(copyInto(pool, "copy", db), Refused.class, "not a complete copy");
    assertThatThrownBy(() -> ceph.system().data().open(db, List.of(), true))
        .isInstanceOf(Refused.class);
    assertThatThrownBy(() -> ceph.system().data().delta(db, null)).isInstanceOf(Unsupported.class);
  }

  @Test
  void aNoOpHasNoSteps() throws StorageException {
    for (var change :
        List.of(
            new Change.Rename(db, "db"),
            new Change.SetTags(db, tags(), tags("x")),
            new Change.Activate(db, true),
            new Change.ExtendVolume(db, SIZE, FileSystemResize.LEAVE),
            new Change.ShrinkVolume(db, SIZE),
            new Change.CompleteCopy(db))) {
      assertThat(ceph.apply(change).result()).isEqualTo(PlanOutcome.Result.UNCHANGED);
    }
  }

  @Test
  void anImageInUseIsNotOverwrittenOrRemoved() throws StorageException {
    var plan = ceph.system().plan(new Change.Delete(db));
    host.image("rbd/db").watched = true;

    assertThatThrownBy(() -> ceph.system().apply(plan, ProgressMonitor.none()))
        .isInstanceOf(Busy.class);
    for (var change :
        List.of(
            new Change.Trash(db, DAY),
            new Change.RollBack(db, monday, true, null),
            new Change.ShrinkVolume(db, MIB),
            new Change.Trim(db))) {
      expectRefused(change, Busy.class, "10.0.0.7");
    }
    assertThat(ceph.volume(db).open()).isTrue();
    assertThatThrownBy(() -> ceph.system().preview(new Change.Delete(db))).isInstanceOf(Busy.class);
  }

  @Test
  void aNameThatRbdWouldMisreadIsNeverPassedToIt() throws StorageException {
    host.image("rbd/db").name = "other@db";

    expectRefused(new Change.Delete(monday), Refused.class, "cannot address");
    assertThat(ceph.volume(db).name()).isEqualTo("other@db");
  }

  @Test
  void rejectsAStalePlan() throws StorageException {
    var plan = ceph.system().plan(new Change.SetTags(monday, tags("a"), tags()));
    ceph.apply(new Change.SetTags(monday, tags(VolumeTags.hold("audit")), tags()));

    assertThatThrownBy(() -> ceph.system().apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StalePlan.class);
  }

  @Test
  void theTrashKeepsItsTimeAndLeavesNoLabel() throws StorageException {
    ceph.apply(new Change.Trash(monday, DAY.multipliedBy(7)));
    ceph.apply(new Change.RestoreFromTrash(monday));
    assertThat(ceph.volume(monday).name()).isEqualTo("monday");
    ceph.apply(new Change.Trash(monday, DAY.multipliedBy(7)));
    ceph.apply(new Change.Trash(monday, DAY));
    assertThat(ceph.system().plan(new Change.Trash(monday, DAY.multipliedBy(2))).isEmpty())
        .isTrue();
    expectRefused(new Change.Purge(monday), Refused.class, "stays in the trash");

    now = now.plus(DAY);
    ceph.apply(new Change.Purge(monday));

    assertThat(ceph.paths("rbd")).containsExactly("db");
    assertThat(host.omaps.get("rbd")).hasSize(1);
  }

  @Test
  void aSnapshotThatWasRenamedInTheTrashIsNotPurged() throws StorageException {
    ceph.apply(new Change.Trash(monday, DAY));
    ceph.rbd("snap", "rename", "rbd/db@" + ceph.volume(monday).name(), "rbd/db@wanted");
    now = now.plus(DAY);

    expectRefused(new Change.Purge(monday), Refused.class, "may still be needed");
  }

  @Test
  void aFullPoolOnlyRemovesAndRaisesItsQuota() throws StorageException {
    host.rbd.quotaBytes = MIB;
    host.rbd.flags.add("full_quota");
    now = now.plus(DAY);
    assertThat(ceph.system().monitoring().usage())
        .extracting(it -> it.health().state())
        .containsExactly(HealthStatus.State.OUT_OF_SPACE);
    host.before =
        line -> assertThat(line).as("would wait").doesNotContain("rmomapkey", "setomapval");

    expectRefused(new Change.Trash(monday, DAY), OutOfSpace.class, "--now");
    ceph.apply(new Change.Delete(monday));
    ceph.apply(new Change.ExtendPoolData(pool, 2 * MIB));

    assertThat(ceph.system().monitoring().usage())
        .extracting(UsageSample::data)
        .containsExactly(new SpaceUsage(2 * MIB, MIB));
    assertThat(ceph.system().monitoring().details(pool))
        .containsEntry("quotaBytes", 2 * MIB)
        .containsEntry("nearFullPercent", 85L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ext4 resize2fs /dev/db",
        "xfs xfs_growfs /mnt/db",
        "btrfs btrfs filesystem resize max /mnt/db"
      })
  void aMountedFileSystemGrowsWithItsImageAndIsTrimmed(String row) throws StorageException {
    var fields = row.split(" ", 2);
    host.mounted.put("db", fields[0]);
    var ran = new ArrayList<String>();
    host.before = line -> ran.add(String.join(" ", line));

    ceph.apply(new Change.ExtendVolume(db, 2 * SIZE, FileSystemResize.GROW_IF_DETECTED));
    ceph.apply(new Change.Trim(db));

    assertThat(ran).containsSubsequence(fields[1], "fstrim -v /mnt/db");
    assertThat(ceph.system().plan(new Change.GrowFileSystem(db)).steps()).hasSize(1);
    assertThat(ceph.volume(db).fileSystem())
        .isEqualTo(new FileSystemInfo(fields[0], null, "/mnt/db", new SpaceUsage(1000, 400)));
  }

  @Test
  void aDeviceIsNotTakenForAnotherImageOfItsName() throws StorageException {
    var id = Long.toHexString(host.image("rbd/db").id);
    host.mapped.put("db", List.of("another cluster", id));
    assertThat(ceph.volume(db).path()).isNull();
    host.mapped.put("db", List.of("f", "another image"));
    assertThat(ceph.volume(db).path()).isNull();

    host.mapped.put("db", List.of("f", id));

    assertThat(ceph.volume(db).path()).isEqualTo("/dev/rbd0");
    expectRefused(new Change.Rename(db, "other"), Busy.class, "/dev/rbd0");
  }

  // --- group snapshots

  private Change snapshotsOf(String... images) {
    return new Change.CreateSnapshots(
        IntStream.range(0, images.length)
            .mapToObj(i -> snapshotOf(images[i], "at-once-" + i))
            .toList());
  }

  private void writeAfterEachSnapshot(String... specs) {
    host.before =
        line -> {
          if (line.contains("create") || line.contains("diff")) {
            Stream.of(specs)
                .forEach(spec -> host.image(spec).blocks.put(0L, new byte[InMemoryCeph.BLOCK]));
          }
        };
  }

  @Test
  void aGroupSnapshotFreezesMountsAndAllowsOneWriter() throws StorageException {
    var change = snapshotsOf(db, ceph.create(pool, "idle"), ceph.create(pool, "local"));
    host.image("rbd/db").watched = true;
    host.mounted.put("local", "ext4");
    writeAfterEachSnapshot("rbd/db");

    assertThat(ceph.system().plan(change).steps().getFirst().arguments())
        .containsSequence(FileSystemFreeze.wrap(List.of("/mnt/local"), List.of()));
    assertThat(ceph.apply(change).result()).isEqualTo(PlanOutcome.Result.DONE);
    assertThat(host.ran)
        .filteredOn(it -> it.arguments().contains(FileSystemFreeze.SCRIPT))
        .flatMap(it ->
            UTF_8.decode(it.input().duplicate()).toString().replaceAll("@.*", "").lines().toList())
        .as("clients elsewhere still quiesce")
        .containsExactly(
            "--skip-quiesce", "rbd/local", "--no-progress", "rbd/idle", "--no-progress", "rbd/db");
  }

  @Test
  void theHostThawsIfCephBlocks(@TempDir Path programs) throws Exception {
    var change = snapshotsOf(db, ceph.create(pool, "log"));
    host.mounted.put("db", "ext4");
    var line = new ArrayList<>(ceph.system().plan(change).steps().getFirst().arguments());
    line.set(line.indexOf("45"), "0.01");
    line.set(line.indexOf("/mnt/db"), "/proc");
    for (var program : Map.of("fsfreeze", "echo $1 >>$0.log", "rbd", "exec sleep 600").entrySet()) {
      Files.setPosixFilePermissions(
          Files.writeString(programs.resolve(program.getKey()), "#!/bin/sh\n" + program.getValue()),
          PosixFilePermissions.fromString("rwx------"));
    }

    var result =
        LocalCommandRunner.direct()
            .run(
                HostCommand.of(line).with("PATH", programs + ":/usr/bin:/bin").withInput("a\nb\n"));

    assertThat(result.succeeded()).isFalse();
    assertThat(programs.resolve("fsfreeze.log")).hasContent("-f\n-u");
  }

  @Test
  void inconsistentSnapshotsAreRolledBack() throws StorageException {
    var change = snapshotsOf(db, imageOfAnotherPool());
    writeAfterEachSnapshot("rbd/db", "ssd/log");

    assertThatThrownBy(() -> ceph.apply(change))
        .isInstanceOf(Busy.class)
        .hasMessageContaining("they are inconsistent");

    assertThat(ceph.paths("rbd")).containsExactly("db", "db@monday");
    assertThat(ceph.paths("ssd")).containsExactly("log");
  }

  private String imageOfAnotherPool() throws StorageException {
    host.addPool("ssd");
    return ceph.create(ceph.pool("ssd"), "log");
  }

  // --- interrupted plans

  /// As if the process had been killed.
  private static final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;
  }

  private Change change(String kind) throws StorageException {
    return switch (kind) {
      case "create" -> new Change.CreateVolume(pool, "new", SIZE, tags());
      case "clone" -> new Change.CreateClone(db, "new", true, tags());
      case "snapshots" -> snapshotsOf(db, imageOfAnotherPool());
      case "trash" -> new Change.Trash(monday, DAY);
      case "protect" -> new Change.SetTags(monday, tags("a", RbdVolume.PROTECTED), tags());
      case "delete" -> new Change.Delete(db);
      case "roll back" -> new Change.RollBack(db, monday, true, "safety");
      default -> new Change.CompleteCopy(ceph.createFrom(copyInto(pool, "copy", null), pool));
    };
  }

  /// Returns the user-visible state, without plan-specific values.
  private List<String> seen() throws StorageException {
    return ceph.system().basicInventory().volumes().stream()
        .filter(volume -> !volume.name().startsWith("lumeo-before-finish"))
        .map(it ->
            (it.name() + it.kind() + it.sizeBytes() + it.tags())
                .replaceAll("(trash-|run=|origin=)[\\w-]+", ""))
        .toList();
  }

  /// Interrupts the plan before the `command`th command after its journal entry.
  private boolean isInterrupted(Change change, int command) throws StorageException {
    var plan = ceph.system().plan(change);
    var left = new AtomicInteger(command);
    host.before =
        _ -> {
          if (Files.exists(state.resolve("plans/ceph/" + plan.id() + ".json"))
              && left.getAndDecrement() == 0) {
            throw new SimulatedCrash();
          }
        };
    try {
      ceph.system().apply(plan, ProgressMonitor.none());
      return false;
    } catch (SimulatedCrash _) {
      return true;
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create",
        "clone",
        "snapshots",
        "trash",
        "protect",
        "delete",
        "roll back",
        "complete"
      })
  @Slow
  void anInterruptedPlanIsAtomic(String kind) throws StorageException {
    var directory = state;
    var whole = change(kind);
    var before = seen();
    ceph.apply(whole);
    var after = seen();
    for (int command = 0; ; command++) {
      begin(directory.resolve("cut-" + command));
      if (!isInterrupted(change(kind), command)) {
        assertThat(command).isPositive();
        return;
      }
      var outcome =
          ceph.system()
              .recovery()
              .resume(
                  ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

      assertThat(seen())
          .as("cut at %d", command)
          .isEqualTo(outcome.result() == PlanOutcome.Result.DONE ? after : before);
      assertThat(ceph.system().recovery().unfinishedPlans()).isEmpty();
    }
  }

  @Test
  void resumedRollbackKeepsLaterWrites() throws StorageException {
    assertThat(isInterrupted(new Change.RollBack(db, monday, true, null), 0)).isTrue();
    ceph.write("rbd/db", 0, 4096, 9);
    var cut = ceph.system().recovery().unfinishedPlans().getFirst();
    assertThatThrownBy(() -> ceph.system().recovery().undo(cut, ProgressMonitor.none()))
        .isInstanceOf(Refused.class);
    host.image("rbd/db").watched = true;
    assertThatThrownBy(() -> ceph.system().recovery().resume(cut, ProgressMonitor.none()))
        .hasMessageContaining("is in use");
    host.image("rbd/db").watched = false;

    ceph.system().recovery().resume(cut, ProgressMonitor.none());

    assertThat(ceph.content("rbd/db").get(0)).isEqualTo((byte) 1);
    assertThat(ceph.content("rbd/" + ceph.paths("rbd").getLast()).get(0)).isEqualTo((byte) 9);
  }

  @Test
  void aStartedShrinkIsFinished() throws StorageException {
    assertThat(isInterrupted(new Change.ShrinkVolume(db, MIB), 0)).isTrue();
    var cut = ceph.system().recovery().unfinishedPlans().getFirst();
    assertThatThrownBy(() -> ceph.system().recovery().undo(cut, ProgressMonitor.none()))
        .isInstanceOf(Refused.class);
    host.image("rbd/db").watched = true;
    assertThatThrownBy(() -> ceph.system().recovery().resume(cut, ProgressMonitor.none()))
        .hasMessageContaining("is in use");
    host.image("rbd/db").watched = false;

    ceph.system()
        .recovery()
        .resume(ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(ceph.volume(db).sizeBytes()).isEqualTo(MIB);
  }

  @Test
  void anImageThatCannotBeOpenedIsNotGone() throws StorageException {
    assertThat(isInterrupted(new Change.Delete(ceph.create(pool, "half")), 0)).isTrue();
    host.unreadable = "half";
    assertThat(ceph.system().basicInventory().warnings())
        .singleElement()
        .asString()
        .contains("cannot open rbd/half");

    ceph.system()
        .recovery()
        .resume(ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    host.unreadable = "";
    assertThat(ceph.paths("rbd")).doesNotContain("half");
  }

  @Test
  void aLateRollbackGoesToNoOtherSnapshotOfThatName() throws StorageException {
    assertThat(isInterrupted(new Change.RollBack(db, monday, true, null), 0)).isTrue();
    ceph.rbd("snap", "rm", "rbd/db@monday");
    ceph.rbd("snap", "create", "rbd/db@monday");

    assertThatThrownBy(() ->
            ceph.system()
                .recovery()
                .resume(
                    ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none()))
        .hasMessageContaining("has changed since");
  }

  @ParameterizedTest
  @ValueSource(strings = {"held", "held under its first name", "another's"})
  void anUndoLeavesASnapshotThatIs(String whose) throws StorageException {
    // Two snapshots, a comparison, then for each its key (two), its label and its name.
    var change = snapshotsOf(db, ceph.create(pool, "log"));
    assertThat(isInterrupted(change, whose.contains("first") ? 7 : 8)).isTrue();
    var made = ceph.system().basicInventory().snapshotsOf(db).getLast();
    assertThat(made.name().equals("at-once-0")).isEqualTo(!whose.contains("first"));
    if (whose.startsWith("held")) {
      ceph.apply(new Change.SetTags(made.uuid(), tags(VolumeTags.hold("audit")), tags()));
    } else {
      ceph.rbd("snap", "rm", "rbd/db@at-once-0");
      ceph.rbd("snap", "create", "rbd/db@at-once-0");
    }
    host.before =
        line -> assertThat(!line.contains("rm") || host.locks.containsKey("rbd")).isTrue();

    ceph.system()
        .recovery()
        .undo(ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(ceph.paths("rbd")).containsExactly("db", "db@monday", "db@" + made.name(), "log");
  }

  @Test
  void aLateUndoErasesNoHold() throws StorageException {
    assertThat(isInterrupted(new Change.SetTags(monday, tags("a", RbdVolume.PROTECTED), tags()), 1))
        .isTrue();
    ceph.apply(new Change.SetTags(monday, tags(VolumeTags.hold("audit")), tags()));

    ceph.system()
        .recovery()
        .undo(ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(ceph.volume(monday).tags()).contains(VolumeTags.hold("audit"));
  }

  @Test
  void aCopyFinishedLateDoesNotHideTheNext() throws StorageException {
    var first = ceph.createFrom(copyInto(pool, "first", null), pool);
    // The image is hidden by the last command: after a snapshot, its key, its label and its name.
    assertThat(isInterrupted(new Change.CompleteCopy(first), 5)).isTrue();
    var second = ceph.createFrom(copyInto(pool, "second", first), first);

    ceph.system()
        .recovery()
        .resume(ceph.system().recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(ceph.volume(second).name()).isEqualTo("second");
    assertThat(ceph.volume(first).name()).isEqualTo("first");
  }

  @Test
  void aFailedStepRollsBackEarlierSteps() throws StorageException {
    host.before =
        line -> {
          if (line.contains("rename")) {
            throw new InMemoryCeph.Errno(17);
          }
        };

    assertThatThrownBy(() -> ceph.create(pool, "raced")).isInstanceOf(AlreadyExists.class);

    assertThat(ceph.paths("rbd")).containsExactly("db", "db@monday");
    assertThat(host.omaps.get("rbd")).hasSize(2);
  }

  // --- content

  private long exports() {
    return host.ran.stream().filter(command -> command.arguments().contains("export-diff")).count();
  }

  @Test
  void deltaBatchesShareOneExportAndOtherRangesUseFullExport() throws StorageException {
    ceph.write("rbd/db", MIB, 4096, 3);
    ceph.snapshot(db, "tuesday");
    var tuesday = ceph.volume("rbd/tuesday").uuid();
    ceph.write("rbd/db", 2 * MIB, 4096, 4);
    ceph.write("rbd/db", 3 * MIB, 4096, 5);
    var wednesday = ceph.snapshot(db, "wednesday");
    var read = new ArrayList<Integer>();
    var parts = new ArrayList<>(ceph.system().data().delta(wednesday, tuesday).written());
    parts.add(new VolumeRange(MIB + 512, 512));

    for (var part : parts) {
      try (var open = ceph.system().data().open(wednesday, List.of(part), false)) {
        read.add((int) open.read(0, 512).get());
      }
    }

    assertThat(read).containsExactly(4, 5, 3);
    assertThat(exports()).isEqualTo(2);
  }

  @Test
  void theSurroundingsOfAChangeAreReadFromAnExportOfChangedObjects() throws StorageException {
    ceph.write("rbd/db", MIB, 4096, 3);
    var tuesday = ceph.snapshot(db, "tuesday");
    ceph.write("rbd/db", MIB + 4096, 4096, 4);
    var wednesday = ceph.snapshot(db, "wednesday");
    ceph.system().data().delta(wednesday, tuesday);

    try (var open =
        ceph.system().data().open(wednesday, List.of(new VolumeRange(MIB, 8192)), false)) {
      var bytes = open.read(0, 8192);
      assertThat(new byte[] {bytes.get(0), bytes.get(4096)}).containsExactly(3, 4);
    }

    assertThat(host.ran)
        .filteredOn(command -> command.arguments().contains("export-diff"))
        .singleElement()
        .satisfies(export ->
            assertThat(export.arguments())
                .contains("--whole-object")
                .anyMatch(it -> it.startsWith("--from-snap")));
  }

  @Test
  void whatAnIncrementalExportOmitsDoesNotReadAsZeroes() throws StorageException {
    var tuesday = ceph.snapshot(db, "tuesday");
    ceph.write("rbd/db", MIB, 4096, 3);
    ceph.snapshot(db, "wednesday");
    var range = new RbdDiffCalculator.DiffRange("rbd/db@wednesday", "tuesday", 0, false);

    for (long omitted : List.of(MIB - 512L, MIB + 4096L)) {
      try (var export =
          new RbdDiffReader(new CephClient(host, CephSettings.of("ceph", Map.of())), range)) {
        assertThatThrownBy(() -> export.read(omitted, new byte[512], 0, 512))
            .hasMessageContaining("lacks byte " + omitted);
      }
    }
  }

  @Test
  void anExportSurvivesDeltaEviction() throws StorageException {
    ceph.write("rbd/db", MIB, 4096, 3);
    var tuesday = ceph.snapshot(db, "tuesday");
    host.populate("rbd", RbdDiffStreamCache.MAX_DELTAS + 1);
    var others =
        ceph.system().basicInventory().volumes().stream()
            .filter(it -> it.name().endsWith("-daily"))
            .toList();

    for (var part : ceph.system().data().delta(tuesday, monday).written()) {
      try (var open = ceph.system().data().open(tuesday, List.of(part), false)) {
        open.read(0, 512);
      }
      for (var other : others) {
        ceph.system().data().delta(other.uuid(), null);
      }
    }

    assertThat(exports()).isEqualTo(1);
  }

  @Test
  void aFailedExportDoesNotReadAsZeroes() throws StorageException {
    try (var open = ceph.system().data().open(monday, List.of(new VolumeRange(0, 512)), false)) {
      host.before =
          _ -> {
            throw new InMemoryCeph.Errno(110);
          };
      assertThatThrownBy(() -> open.read(0, 512)).isInstanceOf(Unavailable.class);
    }
  }

  @Test
  void aCopyDoesNotReuseAModifiedImage() throws StorageException {
    var first = ceph.createFrom(copyInto(pool, "first", null), pool);
    ceph.apply(new Change.CompleteCopy(first));
    ceph.write(
        String.valueOf(ceph.system().monitoring().details(first).get("rbd")).replace("@first", ""),
        0,
        4096,
        9);

    var second = ceph.createFrom(copyInto(pool, "second", first), first);

    assertThat(ceph.contentOf(second).get(0)).isZero();
    assertThat(host.ran)
        .as("no object map is believed")
        .noneMatch(it -> it.arguments().contains("--whole-object"));
  }

  @Test
  void anInspectionLeavesNothingEvenIfItIsKilled() throws StorageException {
    var addresses = new ArrayList<String>();
    var system =
        CephDriver.openOnHost(
            host,
            "ceph",
            Map.of("user", "lumeo"),
            state,
            () -> now,
            (_, address, _, _) -> {
              addresses.add(address);
              return new SnapshotInspectionReport(List.of(), List.of());
            });
    var request = new SnapshotInspectionRequest(monday, true, List.of(), Map.of(), List.of(), null);
    system.data().inspect(request, ProgressMonitor.none());
    assertThat(addresses).singleElement().asString().startsWith("nbd+unix:");

    host.before =
        _ -> {
          if (addresses.size() > 1) {
            throw new SimulatedCrash();
          }
        };
    assertThatThrownBy(() -> system.data().inspect(request, ProgressMonitor.none()))
        .isInstanceOf(SimulatedCrash.class);
    host.before = _ -> {};
    system
        .recovery()
        .resume(system.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(ceph.paths("rbd")).containsExactly("db", "db@monday");
    assertThat(host.ran)
        .filteredOn(command -> command.program().equals("qemu-nbd"))
        .hasSize(2)
        .allMatch(command -> command.arguments().getLast().endsWith(":id=lumeo"));
  }
}
