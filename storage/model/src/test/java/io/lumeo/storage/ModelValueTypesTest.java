package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Plans are stored and compared after a restart, so all their components need value equality.
class ModelValueTypesTest {

  static Stream<Function<String, Change>> changes() {
    var none = new TreeSet<String>();
    return Stream.of(
        of -> new Change.CreateSnapshot(of, "s", new Change.StoreSize.Bytes(7), true, true, none),
        of ->
            new Change.CreateSnapshot(of, "s", new Change.StoreSize.OfOrigin(20), true, true, none),
        of -> new Change.CreateClone(of, "c", true, none),
        of -> new Change.CreateVolume(of, "v", 1, none),
        of -> new Change.CreateThinPool(of, "p", 1, null, null, List.of(), List.of(), null, none),
        of -> new Change.ExtendVolume(of, 1, Change.FileSystemResize.GROW),
        of -> new Change.ExtendVolume(of, 1, Change.FileSystemResize.LEAVE),
        Change.GrowFileSystem::new,
        of -> new Change.ExtendSnapshotStore(of, 1),
        of -> new Change.ExtendPoolData(of, 1),
        of -> new Change.ExtendPoolMetadata(of, 1),
        of -> new Change.AddDevices(of, List.of("/dev/sdb")),
        of -> new Change.RollBack(of, "s", true, null),
        Change.Trim::new,
        of -> Change.SetProperties.of(of, PropertyTable.DISCARD, DiscardPolicy.PASSDOWN),
        of -> new Change.Activate(of, true),
        of -> new Change.Unlock(of, "/etc/keys/n"),
        Change.Lock::new,
        of -> new Change.Rename(of, "n"),
        of -> new Change.SetTags(of, none, none),
        of -> new Change.Trash(of, Duration.ofDays(7)),
        Change.RestoreFromTrash::new,
        Change.Purge::new,
        of ->
            Change.SetProperties.of(
                of,
                PropertyTable.AUTO_EXTEND,
                AutoExtend.of(new Pool.AutoExtendRule(70, 20, true, null))),
        of -> new Change.RestoreGroupMetadata(of, "b"));
  }

  @ParameterizedTest
  @MethodSource("changes")
  void changesAreComparedByValue(Function<String, Change> change) {
    assertThat(change.apply("a")).isEqualTo(change.apply("a")).isNotEqualTo(change.apply("b"));
  }

  /// Small ranges occupy whole units, and adjacent ones share a unit.
  @Test
  void rangesOccupyWholeUnits() {
    assertThat(VolumeRange.coveredBytes(List.of(), 100)).isZero();
    var parts =
        List.of(
            new VolumeRange(10, 5),
            new VolumeRange(40, 5),
            new VolumeRange(90, 20),
            new VolumeRange(150, 50),
            new VolumeRange(300, 101));
    assertThat(VolumeRange.coveredBytes(parts, 100)).isEqualTo(400);
  }

  @Test
  void aPlanWithoutStepsHasNothingToDo() {
    var change = new Change.Trim("v");
    var step = new Plan.Step("trim", List.of("fstrim", "-v", "/srv"), List.of());
    var idle = new Plan("1", "here", change, "g", 3, List.of(), List.of(), List.of(), List.of());
    var busy =
        new Plan("1", "here", change, "g", 3, List.of(), List.of(step), List.of(), List.of());
    assertThat(idle.isEmpty()).isTrue();
    assertThat(busy.isEmpty()).isFalse();
    assertThat(new UnfinishedPlan(busy, Instant.EPOCH, 0))
        .isNotEqualTo(new UnfinishedPlan(busy, Instant.EPOCH, 1));
    assertThat(new PlanOutcome("1", PlanOutcome.Result.DONE, List.of("v"), List.of(), List.of()))
        .isNotEqualTo(
            new PlanOutcome("1", PlanOutcome.Result.UNDONE, List.of("v"), List.of(), List.of()));
    assertThat(new UsageSample("v", new SpaceUsage(2, 1), null, HealthStatus.ok()))
        .isEqualTo(new UsageSample("v", new SpaceUsage(2, 1), null, HealthStatus.ok()));
    assertThat(
            new SnapshotInspectionRequest(
                "s", true, List.of(), Map.of(), List.of("etc"), Path.of("/r")))
        .isEqualTo(
            new SnapshotInspectionRequest(
                "s", true, List.of(), Map.of(), List.of("etc"), Path.of("/r")));
    assertThat(new FileSystemInfo("xfs", null, "/srv", null))
        .isNotEqualTo(new FileSystemInfo("xfs", null, null, null));
    assertThat(new FileSystemInfo("crypto_LUKS", "u", null, null).isLocked()).isTrue();
    var unlocked = new FileSystemInfo("xfs", "u", null, null).withUnlockedDevice("/dev/mapper/x");
    assertThat(unlocked.isLocked()).isFalse();
    assertThat(unlocked.isEncrypted()).isTrue();
    assertThat(new FileSystemInfo("xfs", "u", null, null).isEncrypted()).isFalse();
    assertThat(new Inventory.Device("d", "/dev/sdb", "", new SpaceUsage(1, 0), false))
        .isNotEqualTo(new Inventory.Device("d", "/dev/sdb", "", new SpaceUsage(1, 0), true));
  }

  @Test
  void exceptionsKeepTheirMessage() {
    var cause = new IllegalStateException("why");
    var failures =
        List.of(
            new StorageException.NotFound("m"),
            new StorageException.Refused("m"),
            new StorageException.StalePlan("m"),
            new StorageException.Busy("m"),
            new StorageException.OutOfSpace("m", 4096),
            new StorageException.CommandFailed("m"),
            new StorageException.CommandFailed("m", cause),
            new StorageException.TimedOut("m"),
            new StorageException.Unavailable("m"),
            new StorageException.Unavailable("m", cause),
            new StorageException.PartiallyApplied("m", cause),
            new StorageException.Unsupported("m"),
            new StorageException.Cancelled("m"));
    assertThat(failures).allSatisfy(failure -> assertThat(failure).hasMessage("m"));
    assertThat(failures).filteredOn(failure -> cause.equals(failure.getCause())).hasSize(3);
    assertThat(new StorageException.OutOfSpace("m", 4096).missingBytes()).isEqualTo(4096);
  }

  @Test
  void theNoOpMonitorNeverCancels() {
    ProgressMonitor.none().report("copying", 1, 2);
    assertThat(ProgressMonitor.none().isCancelled()).isFalse();
  }

  @Test
  void listingsShowThatASnapshotIsOnlyCrashConsistent() {
    var tags =
        List.of("web", VolumeTags.MANAGED, VolumeTags.hold("backup"), VolumeTags.CRASH_CONSISTENT);

    assertThat(VolumeTags.forDisplay(tags))
        .containsExactly("web", "held by backup", "crash-consistent");
  }

  @Test
  void warningsAreEffectsThatCanBeListedAlone() {
    var outcome = PlanOutcome.alreadyFinished("id").withWarning("not frozen");

    assertThat(outcome.effects()).hasSize(2).endsWith("warning: not frozen");
    assertThat(outcome.warnings()).containsExactly("not frozen");
  }
}
