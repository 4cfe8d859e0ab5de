package io.lumeo.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.ForwardingSystem;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.OutOfSpace;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.testing.MemorySystem;
import io.lumeo.testing.MemorySystem.Mishap;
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
  private MemorySystem here;
  private MemorySystem there;
  private SnapshotCopier copier;
  private String home;

  @BeforeEach
  void make() {
    here =
        new MemorySystem("here", () -> now)
            .group("vg", 100 * GIB)
            .thinPool("vg", "thin", 50 * GIB, GIB);
    there =
        new MemorySystem("there", () -> now)
            .group("far", 100 * GIB)
            .thinPool("far", "pool", GIB, GIB);
    copier =
        new SnapshotCopier(
            here, there, (on, change) -> on.apply(on.planFromLastLook(change), ProgressMonitor.none()));
    home = here.thinVolume("thin", "home", 10 * GIB);
    here.overwrite(home, new Extent(0, MIB));
  }

  private Volume snapshot(String name) throws StorageFailure {
    now = now.plus(Duration.ofHours(1));
    change(here, new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>()));
    return here.contents().volume("vg/" + name).orElseThrow();
  }

  private static void change(MemorySystem system, Change change) throws StorageFailure {
    system.apply(system.plan(change), ProgressMonitor.none());
  }

  private CopyRequest request(Volume snapshot) {
    var pool = there.contents().pool("pool").orElseThrow().uuid();
    return new CopyRequest(
        snapshot.uuid(), pool, "home-" + snapshot.name(), new TreeSet<>(), "there");
  }

  private Copied copy(Volume snapshot) throws StorageFailure {
    return copier.copy(request(snapshot), ProgressMonitor.none());
  }

  private List<String> held() {
    return here.contents().volumes().stream()
        .filter(volume -> volume.tags().contains(OwnTags.hold("there")))
        .map(Volume::name)
        .toList();
  }

  @Test
  void onlyWhatDiffersFromTheLastOneIsCarried() throws StorageFailure {
    var monday = snapshot("monday");
    var first = copy(monday);
    assertThat(first.base()).isEmpty();
    assertThat(first.carriedBytes()).isEqualTo(MIB);
    assertThat(here.holdsSame(monday.uuid(), there, first.volume())).isTrue();
    assertThat(held()).containsExactly("monday");

    here.overwrite(home, new Extent(256 * KIB, 64 * KIB));
    var tuesday = snapshot("tuesday");
    assertThat(copier.propose(tuesday.uuid(), request(tuesday).pool()).delta().bytes())
        .isEqualTo(64 * KIB);
    var second = copy(tuesday);
    assertThat(second.base()).contains("monday");
    assertThat(second.carriedBytes()).isEqualTo(64 * KIB);
    assertThat(here.holdsSame(tuesday.uuid(), there, second.volume())).isTrue();
    assertThat(here.holdsSame(monday.uuid(), there, first.volume())).isTrue();
    assertThat(held()).containsExactly("tuesday");
    assertThat(copy(tuesday).unchanged()).isTrue();
  }

  /// After a manual copy of an older snapshot, the next copy still uses the newest as its base.
  @Test
  void anOlderOneThatIsCopiedLaterTakesNothingFromTheNewest() throws StorageFailure {
    var monday = snapshot("monday");
    var tuesday = snapshot("tuesday");
    copy(tuesday);
    assertThat(copy(monday).base()).contains("tuesday");
    assertThat(held()).contains("tuesday");
  }

  @Test
  void whatWasCutIsGoneOnWith() throws StorageFailure {
    copy(snapshot("monday"));
    here.overwrite(home, new Extent(0, 8 * MIB));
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
    assertThat(here.holdsSame(tuesday.uuid(), there, copied.volume())).isTrue();
    assertThat(there.contents().volumes()).hasSize(2);
  }

  /// The snapshot being copied and its base are deleted during the interruption.
  @Test
  void whatCanNeverBecomeWholeIsRemoved() throws StorageFailure {
    var tuesday = snapshot("tuesday");
    change(
        there,
        new Change.BeginCopy(
            request(tuesday).pool(), "left", 10 * GIB, null, "gone", home, now, new TreeSet<>()));
    copy(tuesday);
    assertThat(there.contents().volumes()).extracting(Volume::name).containsExactly("home-tuesday");
  }

  @Test
  void whatDoesNotFitIsNotBegun() throws StorageFailure {
    here.overwrite(home, new Extent(0, 2 * GIB));
    var large = snapshot("large");
    assertThatThrownBy(() -> copy(large))
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining("1 GiB more is needed");
    assertThat(there.contents().volumes()).isEmpty();
    assertThat(held()).isEmpty();
  }

  /// The copy fit when it started, but a full pool would stop all of its volumes.
  @Test
  void whatOthersHaveFilledMeanwhileIsNotFilledToTheBrim() throws StorageFailure {
    here.overwrite(home, new Extent(0, 8 * MIB));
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
    there.freeData("pool", 100 * MIB);
    assertThat(here.holdsSame(large.uuid(), there, copy(large).volume())).isTrue();
  }

  /// Later writes would be missing from its copy and from every delta based on it.
  @Test
  void aSnapshotThatCanBeWrittenToIsNotCopied() throws StorageFailure {
    change(here, new Change.CreateSnapshot(home, "own", null, false, false, new TreeSet<>()));
    var own = here.contents().volume("vg/own").orElseThrow();
    assertThatThrownBy(() -> copy(own))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("make it read-only first");
    assertThat(there.contents().volumes()).isEmpty();
  }

  @Test
  void whatWasMadeWritableIsNoBaseAnyMore() throws StorageFailure {
    var monday = snapshot("monday");
    var first = copy(monday);
    there.setReadOnly(first.volume(), false);
    there.overwrite(first.volume(), new Extent(512 * KIB, 64 * KIB));
    var tuesday = snapshot("tuesday");
    var second = copy(tuesday);
    assertThat(second.base()).isEmpty();
    assertThat(here.holdsSame(tuesday.uuid(), there, second.volume())).isTrue();

    here.setReadOnly(tuesday.uuid(), false);
    here.overwrite(tuesday.uuid(), new Extent(0, 64 * KIB));
    assertThat(copy(snapshot("wednesday")).base()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void aModifiedBaseIsReportedAndNotUsed(boolean onTarget, boolean byDiscard)
      throws StorageFailure {
    copy(snapshot("sunday"));
    var monday = snapshot("monday");
    var base = copy(monday);
    var system = onTarget ? there : here;
    var modified = onTarget ? base.volume() : monday.uuid();
    var range = new Extent(512 * KIB, 64 * KIB);
    if (byDiscard) {
      system.discard(modified, range);
    } else {
      system.overwrite(modified, range);
    }

    var tuesday = snapshot("tuesday");
    var copied = copy(tuesday);

    assertThat(copied.base()).contains("sunday");
    assertThat(copied.warnings()).singleElement().asString().contains("home-monday", "modified");
    assertThat(here.holdsSame(tuesday.uuid(), there, copied.volume())).isTrue();
    assertThat(there.contents().volume(base.volume()).orElseThrow().tags())
        .contains(OwnTags.DIVERGED);
  }

  @Test
  void aModifiedCopyIsNotReportedAsBeingThereAlready() throws StorageFailure {
    var monday = snapshot("monday");
    there.overwrite(copy(monday).volume(), new Extent(5 * MIB, 64 * KIB));

    var again = copier.copy(JsonRecordMapper.with(request(monday), "name", "again"), ProgressMonitor.none());

    assertThat(again.unchanged()).isFalse();
    assertThat(here.holdsSame(monday.uuid(), there, again.volume())).isTrue();
  }

  @Test
  void anIncompleteCopyThatWasExtendedStartsOver() throws StorageFailure {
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
  void aTargetThatCannotCompareItsMappingsIsReadInFull() throws StorageFailure {
    home = here.thinVolume("thin", "small", 2 * MIB);
    copy(snapshot("monday"));
    var refusing =
        new ForwardingSystem(there) {
          @Override
          public Delta delta(String snapshot, String base) throws StorageFailure {
            throw new Refused("the metadata is nearly full");
          }
        };
    copier = new SnapshotCopier(here, refusing, SnapshotCopierTest::apply);
    here.overwrite(home, new Extent(0, MIB));

    var tuesday = copy(snapshot("tuesday"));
    assertThat(tuesday.base()).contains("monday");

    there.overwrite(tuesday.volume(), new Extent(MIB, 64 * KIB));
    assertThat(copy(snapshot("wednesday")).base()).contains("monday");
  }

  @Test
  void aWriteDuringTheTransferFailsTheCopy() throws StorageFailure {
    var monday = snapshot("monday");
    copier =
        new SnapshotCopier(
            here,
            there,
            (on, change) -> {
              if (change instanceof Change.SealCopy(var copy)) {
                there.overwrite(copy, new Extent(5 * MIB, 64 * KIB));
              }
              return apply(on, change);
            });

    assertThatThrownBy(() -> copy(monday)).hasMessageContaining("differed from its source");
    assertThat(there.contents().volumes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIncompleteCopyThatWasWrittenToStartsOver(boolean sealed) throws StorageFailure {
    var monday = snapshot("monday");
    var left = incompleteCopy(monday, 10 * GIB);
    there.overwrite(left, new Extent(5 * MIB, 64 * KIB));
    if (sealed) {
      change(there, new Change.SealCopy(left));
    }

    var copied = copy(monday);

    assertThat(copied.warnings()).singleElement().asString().contains("started over");
    assertThat(here.holdsSame(monday.uuid(), there, copied.volume())).isTrue();
    assertThat(there.contents().volumes()).extracting(Volume::name).containsExactly("left");
  }

  @Test
  void aCopyOfAPolicyStartsOverUnderTheNameInItsTags() throws StorageFailure {
    var monday = snapshot("monday");
    there.overwrite(incompleteCopy(monday, 10 * GIB), new Extent(5 * MIB, 64 * KIB));
    var tags = new TreeSet<>(List.of("lumeo.policy=p", "lumeo.name=home-monday"));

    var copied = copier.copy(JsonRecordMapper.with(request(monday), "tags", tags), ProgressMonitor.none());

    assertThat(copied.name()).isEqualTo("home-monday");
  }

  @Test
  void aCopyWhoseSizeWasRoundedUpStillMatchesOnTheWayBack() throws StorageFailure {
    var monday = snapshot("monday");
    incompleteCopy(monday, 10 * GIB + 2 * MIB);
    var back =
        new CopyRequest(copy(monday).volume(), monday.pool(), "back", new TreeSet<>(), "here");

    var copied =
        new SnapshotCopier(there, here, SnapshotCopierTest::apply).copy(back, ProgressMonitor.none());

    assertThat(copied.warnings()).isEmpty();
    assertThat(copied.volume()).isEqualTo(monday.uuid());
  }

  private String incompleteCopy(Volume snapshot, long sizeBytes) throws StorageFailure {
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
  void theFingerprintOfACopyNoticesAWriteInPlace() throws StorageFailure {
    home = here.thinVolume("thin", "full", MIB);
    here.overwrite(home, new Extent(0, MIB));
    var monday = snapshot("monday");
    var first = copy(monday).volume();
    assertThat(OwnTags.fingerprintIn(there.contents().volume(first).orElseThrow().tags()))
        .isPresent();
    assertThat(copy(monday).unchanged()).isTrue();

    there.overwrite(first, new Extent(0, 64 * KIB));

    assertThat(copy(snapshot("tuesday")).base()).isEmpty();
  }

  @Test
  void aFullComparisonFindsDiskDamageAndTheNextCopyAvoidsIt() throws StorageFailure {
    copy(snapshot("sunday"));
    var monday = snapshot("monday");
    there.corrupt(copy(monday).volume(), 0);

    var results =
        new CopyComparer(here, there, SnapshotCopierTest::apply)
            .compare(home, request(monday).pool(), ProgressMonitor.none());

    assertThat(results).extracting(CopyComparer.Result::equal).containsExactly(true, false);
    assertThat(copy(snapshot("tuesday")).base()).contains("sunday");
  }

  private static Outcome apply(StorageSystem system, Change change) throws StorageFailure {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }

  /// The requested name is taken.
  @Test
  void whatIsRefusedIsNotHeld() throws StorageFailure {
    var monday = snapshot("monday");
    copy(monday);
    var tuesday = snapshot("tuesday");
    var taken =
        new CopyRequest(
            tuesday.uuid(), request(tuesday).pool(), "home-monday", new TreeSet<>(), "there");
    assertThatThrownBy(() -> copier.copy(taken, ProgressMonitor.none())).isInstanceOf(Refused.class);
    assertThat(held()).containsExactly("monday");
  }

  @Test
  void whatIsNoSnapshotIsNotCopied() {
    var pool = there.contents().pool("pool").orElseThrow().uuid();
    assertThatThrownBy(() -> copier.propose(home, pool))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("take a snapshot first");
    assertThatThrownBy(() -> copier.propose("gone", pool)).isInstanceOf(NotFound.class);
  }

  /// A copy that is marked complete is correct, whichever side fails.
  @SeededTest(seeds = 3, nightly = 10)
  void aCopyIsWholeWhateverGoesWrong(Random random) throws StorageFailure {
    for (int day = 0; day < 6; day++) {
      here.overwrite(
          home, new Extent(random.nextInt(12) * 64 * KIB, (1 + random.nextInt(3)) * 64 * KIB));
      copyOnABadDay(snapshot("day" + day), random);
      for (var copy : there.contents().volumes()) {
        var of = OwnTags.copiedIn(copy.tags()).orElseThrow();
        assertThat(OwnTags.isArriving(copy.tags()) || here.holdsSame(of, there, copy.uuid()))
            .as("day %d, %s", day, copy.name())
            .isTrue();
      }
    }
    var last = here.contents().volume("vg/day5").orElseThrow();
    assertThat(here.holdsSame(last.uuid(), there, copy(last).volume())).isTrue();
  }

  private void copyOnABadDay(Volume snapshot, Random random) {
    var mishaps =
        EnumSet.of(
            Mishap.FAILS,
            Mishap.HANGS,
            Mishap.HANGS_AFTERWARDS,
            Mishap.IS_UNDONE,
            Mishap.IS_NOT_REACHED);
    here.unreliable(random, 0.03, mishaps);
    there.unreliable(random, 0.03, mishaps);
    for (boolean isThere = false; !isThere; ) {
      try {
        copy(snapshot);
        isThere = true;
      } catch (StorageFailure failure) {
        isThere = random.nextInt(4) == 0; // or the copy is not retried
      }
    }
    here.reliable();
    there.reliable();
  }
}
