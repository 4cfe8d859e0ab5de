package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Verifies that snapshot names are scoped to their volume on every driver. Volumes `a` and `b`
/// differ in size, which shows whose snapshot a name selects.
final class SnapshotNameContract {
  private static final long A_BYTES = 4 << 20;
  private static final long B_BYTES = 8 << 20;

  private final StorageSystem system;
  private final String pool;
  private final String a;
  private final String b;

  /// Creates `a@monday` and `b@monday`, as a policy would.
  SnapshotNameContract(StorageSystem system, String pool) throws StorageException {
    this.system = system;
    this.pool = pool;
    a = create("a", A_BYTES);
    b = create("b", B_BYTES);
    apply(snapshot(a, "monday"));
    apply(snapshot(b, "monday"));
  }

  void checkExports(DriverFixture.Opener nbd) throws Exception {
    try (var first = nbd.open("a@monday");
        var second = nbd.open("b@monday")) {
      assertThat(first.sizeBytes()).isEqualTo(A_BYTES);
      assertThat(second.sizeBytes()).isEqualTo(B_BYTES);
    }
    assertThatThrownBy(() -> nbd.open("monday").close()).hasMessageContaining("a@monday, b@monday");
    assertThat(names().snapshot("b@monday").attributes().address()).contains("/b@monday");
  }

  void run() throws StorageException {
    var ofB = checkNamesakes(names(), "a", "b");
    assertThat(SnapshotTags.isModified(ofB)).isFalse();
    assertThatThrownBy(() -> system.plan(snapshot(a, "monday"))).isInstanceOf(AlreadyExists.class);
    assertThatThrownBy(() -> system.plan(snapshot(b, "monday"))).isInstanceOf(AlreadyExists.class);
    checkTrash(ofB.uuid());
    checkRollbackAndRenames(ofB.uuid());
    checkDeletedVolume(ofB.uuid());
    checkCopies();
  }

  private void checkTrash(String ofB) throws StorageException {
    apply(new Change.Trash(ofB, Duration.ofDays(1)));
    var names = names();
    assertThat(names.snapshot("monday").origin()).isEqualTo(a);
    assertThat(SnapshotTags.isModified(names.trashed("b@monday"))).isFalse();
    var ofA = names.snapshot("a@monday").uuid();
    apply(new Change.Trash(ofA, Duration.ofDays(1)));
    assertThatThrownBy(() -> names().trashed("monday"))
        .hasMessageContainingAll("a@monday", "b@monday");
    apply(new Change.RestoreFromTrash(ofA));
    apply(new Change.RestoreFromTrash(ofB));
    assertThat(SnapshotTags.isModified(checkNamesakes(names(), "a", "b"))).isFalse();
  }

  private void checkRollbackAndRenames(String ofB) throws StorageException {
    var name = "x".repeat(100);
    apply(new Change.RollBack(a, names().snapshot("a@monday").uuid(), true, name));
    apply(new Change.Rename(ofB, name));
    apply(new Change.RollBack(b, ofB, true, "monday"));
    apply(new Change.Rename(b, "c"));
    var names = names();
    checkNamesakes(names, "a", "c");
    assertThat(names.snapshot("c@" + name).uuid()).isEqualTo(ofB);
    assertThat(SnapshotTags.isModified(names.snapshot(ofB))).isTrue();
  }

  private void checkDeletedVolume(String orphan) throws StorageException {
    apply(new Change.Delete(b));
    var successor = create("c", B_BYTES);
    apply(snapshot(successor, "monday"));
    var names = names();
    assertThat(names.snapshot("c@monday").origin()).isEqualTo(successor);
    assertThat(names.address(names.snapshot(orphan)).path()).doesNotContain("@");
  }

  private void checkCopies() throws StorageException {
    for (var volume : List.of("d", "e")) {
      var tags = new TreeSet<>(Set.of(VolumeTags.copiedFrom("other", "pool/" + volume)));
      var begin =
          new Change.BeginCopy(
              pool,
              "monday",
              volume.equals("d") ? A_BYTES : B_BYTES,
              null,
              "snapshot-" + volume,
              "volume-" + volume,
              Instant.EPOCH,
              tags);
      apply(new Change.CompleteCopy(apply(begin).volumes().getFirst()));
    }
    checkNamesakes(names(), "d", "e");
  }

  /// Returns the snapshot of the second volume.
  private static Volume checkNamesakes(VolumeNameResolver names, String first, String second)
      throws StorageException {
    var snapshot = names.snapshot(second + "@monday");
    assertThat(names.snapshot(first + "@monday").sizeBytes()).isEqualTo(A_BYTES);
    assertThat(snapshot.sizeBytes()).isEqualTo(B_BYTES);
    assertThat(names.address(snapshot).path()).endsWith(second + "@monday");
    assertThatThrownBy(() -> names.snapshot("monday"))
        .hasMessageContainingAll("ambiguous", first + "@monday", second + "@monday");
    return snapshot;
  }

  private String create(String name, long sizeBytes) throws StorageException {
    return apply(new Change.CreateVolume(pool, name, sizeBytes, new TreeSet<>()))
        .volumes()
        .getFirst();
  }

  private static Change snapshot(String volume, String name) {
    var tags = SnapshotTags.of(new PolicyRunKey("daily", Instant.EPOCH), volume, new TreeSet<>());
    return new Change.CreateSnapshot(
        volume, name, null, false, true, SnapshotTags.withCreationTags(tags, name, true));
  }

  private VolumeNameResolver names() throws StorageException {
    return new VolumeNameResolver(system.basicInventory());
  }

  private PlanOutcome apply(Change change) throws StorageException {
    return system.apply(system.planFromCachedState(change), ProgressMonitor.none());
  }
}
