package io.lumeo.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests copying snapshots between two in-memory systems.
class SnapshotCopierTest {
  private static final long KIB = 1 << 10;
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  private Instant now = Instant.parse("2026-03-01T12:00:00Z");
  private InMemoryStorageSystem here;
  private InMemoryStorageSystem there;
  private SnapshotCopier copier;
  private String home;

  @BeforeEach
  void make() {
    here =
        new InMemoryStorageSystem("here", () -> now)
            .group("vg", 100 * GIB)
            .thinPool("vg", "thin", 50 * GIB, GIB);
    there =
        new InMemoryStorageSystem("there", () -> now)
            .group("far", 100 * GIB)
            .thinPool("far", "pool", GIB, GIB);
    copier =
        new SnapshotCopier(
            here,
            there,
            (on, change) -> on.apply(on.planFromCachedState(change), ProgressMonitor.none()));
    home = here.thinVolume("thin", "home", 10 * GIB);
    here.overwrite(home, new VolumeRange(0, MIB));
  }

  private Volume snapshot(String name) throws StorageException {
    now = now.plus(Duration.ofHours(1));
    change(here, new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>()));
    return here.contents().volume("vg/" + name).orElseThrow();
  }

  private static void change(InMemoryStorageSystem system, Change change) throws StorageException {
    system.apply(system.plan(change), ProgressMonitor.none());
  }

  private SnapshotCopyRequest request(Volume snapshot) {
    var pool = there.contents().pool("pool").orElseThrow().uuid();
    return new SnapshotCopyRequest(
        snapshot.uuid(), pool, "home-" + snapshot.name(), new TreeSet<>(), "there");
  }

  private SnapshotCopyResult copy(Volume snapshot) throws StorageException {
    return copier.copy(request(snapshot), ProgressMonitor.none());
  }

  private List<String> held() {
    return here.contents().volumes().stream()
        .filter(volume -> volume.tags().contains(VolumeTags.hold("there")))
        .map(Volume::name)
        .toList();
  }

  @Test
  void transfersOnlyTheDelta() throws StorageException {
    var monday = snapshot("monday");
    var first = copy(monday);
    assertThat(first.base()).isEmpty();
    assertThat(first.transferredBytes()).isEqualTo(MIB);
    assertThat(here.hasSameContent(monday.uuid(), there, first.volume())).isTrue();
    assertThat(held()).containsExactly("monday");

    here.overwrite(home, new VolumeRange(256 * KIB, 64 * KIB));
    var tuesday = snapshot("tuesday");
    assertThat(copier.preview(tuesday.uuid(), request(tuesday).pool()).delta().bytes())
        .isEqualTo(64 * KIB);
    var second = copy(tuesday);
    assertThat(second.base()).contains("monday");
    assertThat(second.transferredBytes()).isEqualTo(64 * KIB);
    assertThat(here.hasSameContent(tuesday.uuid(), there, second.volume())).isTrue();
    assertThat(here.hasSameContent(monday.uuid(), there, first.volume())).isTrue();
    assertThat(held()).containsExactly("tuesday");
    assertThat(copy(tuesday).unchanged()).isTrue();
  }

  /// After a manual copy of an older snapshot, the next copy still uses the newest as its base.
  @Test
  void copyingAnOlderSnapshotKeepsTheNewestAsBase() throws StorageException {
    var monday = snapshot("monday");
    var tuesday = snapshot("tuesday");
    copy(tuesday);
    assertThat(copy(monday).base()).contains("tuesday");
    assertThat(held()).contains("tuesday");
  }

  @Test
  void resumesAnInterruptedCopy() throws StorageException {
    copy(snapshot("monday"));
    here.overwrite(home, new VolumeRange(0, 8 * MIB));
    var tuesday = snapshot("tuesday");
    var stopped =
        new ProgressMonitor() {
          private long done;

          @Override
          public void report(String what, long nowDone, long total) {
            done = nowDone;
          }

          @Override
          public boolean isCancelled() {
            return done >= 4 * MIB;
          }
        };
    assertThatThrownBy(() -> copier.copy(request(tuesday), stopped))
        .isInstanceOf(Cancelled.class)
        .hasMessageContaining("the next attempt resumes");
    assertThat(held()).containsExactlyInAnyOrder("monday", "tuesday");
    var copied = copy(tuesday);
    assertThat(copied.base()).contains("monday");
    assertThat(here.hasSameContent(tuesday.uuid(), there, copied.volume())).isTrue();
    assertThat(there.contents().volumes()).hasSize(2);
  }

  /// The snapshot being copied and its base are deleted during the interruption.
  @Test
  void removesUnresumableCopies() throws StorageException {
    var tuesday = snapshot("tuesday");
    change(
        there,
        new Change.BeginCopy(
            request(tuesday).pool(), "left", 10 * GIB, null, "gone", home, now, new TreeSet<>()));
    copy(tuesday);
    assertThat(there.contents().volumes()).extracting(Volume::name).containsExactly("home-tuesday");
  }

  @Test
  void rejectsACopyThatDoesNotFit() throws StorageException {
    here.overwrite(home, new VolumeRange(0, 2 * GIB));
    var large = snapshot("large");
    assertThatThrownBy(() -> copy(large))
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining("1 GiB more is needed");
    assertThat(there.contents().volumes()).isEmpty();
    assertThat(held()).isEmpty();
  }

  /// The copy fit when it started, but a full pool would stop all of its volumes.
  @Test
  void stopsBeforeAConcurrentlyFilledPoolIsFull() throws StorageException {
    here.overwrite(home, new VolumeRange(0, 8 * MIB));
    var large = snapshot("large");
    var stopped =
        new ProgressMonitor() {
          @Override
          public void report(String what, long done, long total) {}

          @Override
          public boolean isCancelled() {
            return true;
          }
        };
    assertThatThrownBy(() -> copier.copy(request(large), stopped)).isInstanceOf(Cancelled.class);
    there.write(there.thinVolume("pool", "busy", GIB), GIB - 5 * MIB);
    assertThatThrownBy(() -> copy(large))
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining("3 MiB more is needed");
    assertThat(there.contents().volumes()).noneMatch(Volume::isIncompleteCopy);
    assertThat(held()).isEmpty();
    there.freeData("pool", 100 * MIB);
    assertThat(here.hasSameContent(large.uuid(), there, copy(large).volume())).isTrue();
  }

  /// Later writes would be missing from its copy and from every delta based on it.
  @Test
  void aSnapshotThatCanBeWrittenToIsNotCopied() throws StorageException {
    change(here, new Change.CreateSnapshot(home, "own", null, false, false, new TreeSet<>()));
    var own = here.contents().volume("vg/own").orElseThrow();
    assertThatThrownBy(() -> copy(own))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("make it read-only first");
    assertThat(there.contents().volumes()).isEmpty();
  }

  @Test
  void aWritableSnapshotIsNotUsedAsBase() throws StorageException {
    var monday = snapshot("monday");
    var first = copy(monday);
    there.setReadOnly(first.volume(), false);
    there.overwrite(first.volume(), new VolumeRange(512 * KIB, 64 * KIB));
    var tuesday = snapshot("tuesday");
    var second = copy(tuesday);
    assertThat(second.base()).isEmpty();
    assertThat(here.hasSameContent(tuesday.uuid(), there, second.volume())).isTrue();

    here.setReadOnly(tuesday.uuid(), false);
    here.overwrite(tuesday.uuid(), new VolumeRange(0, 64 * KIB));
    assertThat(copy(snapshot("wednesday")).base()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void aModifiedBaseIsReportedAndNotUsed(boolean onTarget, boolean byDiscard)
      throws StorageException {
    copy(snapshot("sunday"));
    var monday = snapshot("monday");
    var base = copy(monday);
    var system = onTarget ? there : here;
    var modified = onTarget ? base.volume() : monday.uuid();
    var range = new VolumeRange(512 * KIB, 64 * KIB);
    if (byDiscard) {
      system.discard(modified, range);
    } else {
      system.overwrite(modified, range);
    }

    var tuesday = snapshot("tuesday");
    var copied = copy(tuesday);

    assertThat(copied.base()).contains("sunday");
    assertThat(copied.warnings()).singleElement().asString().contains("home-monday", "modified");
    assertThat(here.hasSameContent(tuesday.uuid(), there, copied.volume())).isTrue();
    assertThat(there.contents().volume(base.volume()).orElseThrow().tags())
        .contains(VolumeTags.DIVERGED);
  }

  @Test
  void aModifiedCopyIsNotReportedAsUnchanged() throws StorageException {
    var monday = snapshot("monday");
    there.overwrite(copy(monday).volume(), new VolumeRange(5 * MIB, 64 * KIB));

    var again = copier.copy(request(monday).withName("again"), ProgressMonitor.none());

    assertThat(again.unchanged()).isFalse();
    assertThat(here.hasSameContent(monday.uuid(), there, again.volume())).isTrue();
  }

  @Test
  void anIncompleteCopyThatWasExtendedStartsOver() throws StorageException {
    var monday = snapshot("monday");
    change(
        there,
        new Change.BeginCopy(
            request(monday).pool(),
            "left",
            11 * GIB,
            null,
            monday.uuid(),
            home,
            now,
            new TreeSet<>()));

    copy(monday);

    assertThat(there.contents().volumes()).extracting(Volume::sizeBytes).containsExactly(10 * GIB);
  }

  @Test
  void aTargetThatCannotCompareItsMappingsIsReadInFull() throws StorageException {
    home = here.thinVolume("thin", "small", 2 * MIB);
    copy(snapshot("monday"));
    var refusing =
        new ForwardingStorageSystem(there) {
          @Override
          public VolumeDataAccess data() {
            return new ForwardingDataAccess(system) {
              @Override
              public SnapshotDelta delta(String snapshot, String base) throws StorageException {
                throw new Refused("the metadata is nearly full");
              }
            };
          }
        };
    copier = new SnapshotCopier(here, refusing, SnapshotCopierTest::apply);
    here.overwrite(home, new VolumeRange(0, MIB));

    var tuesday = copy(snapshot("tuesday"));
    assertThat(tuesday.base()).contains("monday");

    there.overwrite(tuesday.volume(), new VolumeRange(MIB, 64 * KIB));
    assertThat(copy(snapshot("wednesday")).base()).contains("monday");
  }

  @Test
  void aWriteDuringTheTransferFailsTheCopy() throws StorageException {
    var monday = snapshot("monday");
    copier =
        new SnapshotCopier(
            here,
            there,
            (on, change) -> {
              if (change instanceof Change.SealCopy(var copy)) {
                there.overwrite(copy, new VolumeRange(5 * MIB, 64 * KIB));
              }
              return apply(on, change);
            });

    assertThatThrownBy(() -> copy(monday)).hasMessageContaining("differed from its source");
    assertThat(there.contents().volumes()).isEmpty();
    assertThat(held()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIncompleteCopyThatWasWrittenToStartsOver(boolean sealed) throws StorageException {
    var monday = snapshot("monday");
    var left = incompleteCopy(monday, 10 * GIB);
    there.overwrite(left, new VolumeRange(5 * MIB, 64 * KIB));
    if (sealed) {
      change(there, new Change.SealCopy(left));
    }

    var copied = copy(monday);

    assertThat(copied.warnings()).singleElement().asString().contains("started over");
    assertThat(here.hasSameContent(monday.uuid(), there, copied.volume())).isTrue();
    assertThat(there.contents().volumes()).extracting(Volume::name).containsExactly("left");
  }

  @Test
  void aCopyOfAPolicyStartsOverUnderTheNameInItsTags() throws StorageException {
    var monday = snapshot("monday");
    there.overwrite(incompleteCopy(monday, 10 * GIB), new VolumeRange(5 * MIB, 64 * KIB));
    var tags = new TreeSet<>(List.of("lumeo.policy=p", "lumeo.name=home-monday"));

    var copied =
        copier.copy(
            RecordCopy.of(request(monday)).set(SnapshotCopyRequest::tags).to(tags).build(),
            ProgressMonitor.none());

    assertThat(copied.name()).isEqualTo("home-monday");
  }

  @Test
  void copyWithRoundedUpSizeStillMatchesWhenCopiedBack() throws StorageException {
    var monday = snapshot("monday");
    incompleteCopy(monday, 10 * GIB + 2 * MIB);
    var back =
        new SnapshotCopyRequest(
            copy(monday).volume(), monday.pool(), "back", new TreeSet<>(), "here");

    var copied =
        new SnapshotCopier(there, here, SnapshotCopierTest::apply)
            .copy(back, ProgressMonitor.none());

    assertThat(copied.warnings()).isEmpty();
    assertThat(copied.volume()).isEqualTo(monday.uuid());
  }

  private String incompleteCopy(Volume snapshot, long sizeBytes) throws StorageException {
    var begin =
        new Change.BeginCopy(
            request(snapshot).pool(),
            "left",
            sizeBytes,
            null,
            snapshot.uuid(),
            home,
            now,
            new TreeSet<>());
    return apply(there, begin).volumes().getFirst();
  }

  @Test
  void theFingerprintOfACopyNoticesAWriteInPlace() throws StorageException {
    home = here.thinVolume("thin", "full", MIB);
    here.overwrite(home, new VolumeRange(0, MIB));
    var monday = snapshot("monday");
    var first = copy(monday).volume();
    assertThat(VolumeTags.fingerprintIn(there.contents().volume(first).orElseThrow().tags()))
        .isPresent();
    assertThat(copy(monday).unchanged()).isTrue();

    there.overwrite(first, new VolumeRange(0, 64 * KIB));

    assertThat(copy(snapshot("tuesday")).base()).isEmpty();
  }

  @Test
  void aFullComparisonFindsDiskDamageAndTheNextCopyAvoidsIt() throws StorageException {
    copy(snapshot("sunday"));
    var monday = snapshot("monday");
    there.corrupt(copy(monday).volume(), 0);

    var results =
        new SnapshotCopyComparer(here, there, SnapshotCopierTest::apply)
            .compare(home, request(monday).pool(), ProgressMonitor.none());

    assertThat(results).extracting(SnapshotCopyComparer.Result::equal).containsExactly(true, false);
    assertThat(copy(snapshot("tuesday")).base()).contains("sunday");
  }

  private static PlanOutcome apply(StorageSystem system, Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }

  /// The requested name is taken.
  @Test
  void aRejectedCopyLeavesNoHold() throws StorageException {
    var monday = snapshot("monday");
    copy(monday);
    var tuesday = snapshot("tuesday");
    var taken =
        new SnapshotCopyRequest(
            tuesday.uuid(), request(tuesday).pool(), "home-monday", new TreeSet<>(), "there");
    assertThatThrownBy(() -> copier.copy(taken, ProgressMonitor.none()))
        .isInstanceOf(Refused.class);
    assertThat(held()).containsExactly("monday");
  }

  @Test
  void copiesOnlySnapshots() {
    var pool = there.contents().pool("pool").orElseThrow().uuid();
    assertThatThrownBy(() -> copier.preview(home, pool))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("take a snapshot first");
    assertThatThrownBy(() -> copier.preview("gone", pool)).isInstanceOf(NotFound.class);
  }

  /// A copy that is marked complete is correct, whichever side fails.
  @SeededTest(seeds = 3, nightly = 10)
  void completedCopiesAreCorrectUnderFaults(Random random) throws StorageException {
    for (int day = 0; day < 6; day++) {
      here.overwrite(
          home, new VolumeRange(random.nextInt(12) * 64 * KIB, (1 + random.nextInt(3)) * 64 * KIB));
      copyOnABadDay(snapshot("day" + day), random);
      for (var copy : there.contents().volumes()) {
        var of = VolumeTags.copySourceIn(copy.tags()).orElseThrow();
        assertThat(
                VolumeTags.isIncompleteCopy(copy.tags())
                    || here.hasSameContent(of, there, copy.uuid()))
            .as("day %d, %s", day, copy.name())
            .isTrue();
      }
    }
    var last = here.contents().volume("vg/day5").orElseThrow();
    assertThat(here.hasSameContent(last.uuid(), there, copy(last).volume())).isTrue();
  }

  private void copyOnABadDay(Volume snapshot, Random random) {
    var mishaps =
        EnumSet.of(
            InjectedFault.FAILS,
            InjectedFault.HANGS,
            InjectedFault.HANGS_AFTERWARDS,
            InjectedFault.IS_UNDONE,
            InjectedFault.IS_NOT_REACHED);
    here.unreliable(random, 0.03, mishaps);
    there.unreliable(random, 0.03, mishaps);
    for (boolean isThere = false; !isThere; ) {
      try {
        copy(snapshot);
        isThere = true;
      } catch (StorageException failure) {
        isThere = random.nextInt(4) == 0; // or the copy is not retried
      }
    }
    here.reliable();
    there.reliable();
  }
}
