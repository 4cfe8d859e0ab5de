package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.SnapshotDownloader;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.policies.AutoExtendDecision.Grow;
import io.lumeo.policies.AutoExtendInputs;
import io.lumeo.policies.AutoExtendPolicy;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.policies.GrowthRule;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PlanOutcome.Result;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Runs policies and other operations on any system, by its capabilities and never by its kind.
///
/// A writer keeps writing to one volume throughout, and must lose nothing.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class OperationsSuite {
  private static final long MIB = 1 << 20;
  private static final Instant SCHEDULED = Instant.parse("2026-03-29T01:00:00Z");

  /// A system with one pool and three volumes: `busy` is written continuously, `quiet` is used by
  /// the suite through this fixture, and `foreign` was created manually.
  public interface Fixture extends AutoCloseable {
    StorageSystem system();

    /// The name of the pool that the volumes draw from.
    String pool();

    /// Durably writes a file to `quiet`. Its only line is its name.
    void write(String name) throws Exception;

    /// Whether the volume or snapshot of that uuid holds such a file.
    boolean holds(String uuid, String name) throws Exception;

    /// Writes and deletes `bytes` bytes on `quiet`, leaving the volume ready to be trimmed.
    void writeAndDelete(long bytes) throws Exception;

    /// Adds disk capacity. Called only for a pool that spans its disks and therefore lacks
    /// [StorageCapability#EXTEND_DATA].
    default void addDiskSpace(long bytes) throws Exception {
      throw new AssertionError("the pool can neither be extended nor given larger disks");
    }

    /// Releases `quiet`.
    void rest() throws Exception;

    /// Whether there are file systems in the volumes, and a host that sees them.
    boolean isLookedInto();

    /// Stops the writer, asserts that it had no errors and verifies all its data.
    void expectWritten() throws Exception;

    @Override
    void close() throws IOException;
  }

  private Path directory;
  private Fixture place;
  private @Nullable Inventory seen;

  public abstract Fixture open(Path directory) throws Exception;

  @BeforeAll
  void begin(@TempDir Path own) throws Exception {
    directory = own;
    place = open(own);
  }

  @AfterAll
  void end() throws Exception {
    try (var open = place) {
      open.expectWritten();
      assertThat(open.system().recovery().unfinishedPlans()).isEmpty();
    }
  }

  // --- helpers

  public final Fixture place() {
    return place;
  }

  private PlanOutcome apply(Change change) throws StorageException {
    return apply(plan(change));
  }

  private Plan plan(Change change) throws StorageException {
    return place.system().plan(change);
  }

  private PlanOutcome apply(Plan plan) throws StorageException {
    seen = null;
    return place.system().apply(plan, ProgressMonitor.none());
  }

  /// Returns the inventory, cached since the last change because a host scan takes a second.
  private Inventory inventory() throws StorageException {
    if (seen == null) {
      seen = place.system().inventory();
    }
    return seen;
  }

  private Pool pool() throws StorageException {
    return inventory().pool(place.pool()).orElseThrow();
  }

  private Volume volume(String name) throws StorageException {
    return inventory().volumes().stream()
        .filter(volume -> volume.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no volume " + name));
  }

  private String uuid(String name) throws StorageException {
    return volume(name).uuid();
  }

  private List<String> names() throws StorageException {
    return inventory().volumes().stream().map(Volume::name).toList();
  }

  private static SortedSet<String> tags(String... tags) {
    return new TreeSet<>(List.of(tags));
  }

  private void snapshot(String volume, String name, SortedSet<String> tags)
      throws StorageException {
    var outcome = apply(new Change.CreateSnapshot(uuid(volume), name, null, true, true, tags));
    assertThat(outcome.result()).isEqualTo(Result.DONE);
  }

  private void remove(String uuid) throws StorageException {
    apply(new Change.Trash(uuid, Duration.ZERO));
    try {
      assertThat(apply(new Change.Purge(uuid)).result()).isEqualTo(Result.DONE);
    } catch (StorageException.NotFound _) {
      // The agent of a served pool is notified of the change and may purge first.
    }
    assertThat(inventory().volume(uuid)).isEmpty();
  }

  // --- the suite

  @Test
  void snapshotRecordsOwnerAndReason() throws StorageException {
    var run = new PolicyRunKey("nightly", SCHEDULED);
    var origin = uuid("busy");
    var name = run.snapshotName("busy");
    snapshot("busy", name, SnapshotTags.of(run, origin, tags("daily")));
    var snapshot = volume(name);
    assertThat(snapshot.isSnapshot()).isTrue();
    assertThat(snapshot.origin()).isEqualTo(origin);
    assertThat(snapshot.createdAt()).isNotNull();
    assertThat(snapshot.readOnly()).isTrue();
    assertThat(inventory().snapshotsOf(origin)).contains(snapshot);
    assertThat(SnapshotTags.run(snapshot.tags())).isEqualTo(run);
    var facts = SnapshotTags.read(snapshot, false, false);
    assertThat(facts.owner()).isEqualTo("nightly");
    assertThat(facts.volume()).isEqualTo(origin);
    assertThat(facts.classes()).containsExactly("daily");
  }

  @Test
  void retentionRemovesListedSnapshotsAndRespectsHolds() throws StorageException {
    var origin = uuid("busy");
    for (int hour = 0; hour < 3; hour++) {
      var run = new PolicyRunKey("hourly", SCHEDULED.plus(Duration.ofHours(hour)));
      snapshot("busy", run.snapshotName("busy"), SnapshotTags.of(run, origin, tags()));
    }
    snapshot("busy", "by-hand", tags("owner=me"));
    var held = new PolicyRunKey("hourly", SCHEDULED).snapshotName("busy");
    apply(new Change.SetTags(uuid(held), tags(VolumeTags.hold("audit")), tags()));

    var policy =
        new RetentionPolicy(
            "hourly",
            ZoneOffset.UTC,
            Map.of(),
            RetentionPolicy.Pick.NEWEST,
            1,
            null,
            1,
            Duration.ofHours(6),
            100);
    // The host's clock may differ slightly from ours.
    var now = Instant.now().plus(Duration.ofHours(1));
    var plan = RetentionPlanner.plan(snapshotsOf(origin), policy, now);
    assertThat(plan.deletions()).hasSizeBetween(1, 2);
    assertThat(names(plan.kept())).contains(held, "by-hand");
    for (var snapshot : plan.deletions()) {
      remove(snapshot.uuid());
    }
    assertThat(names(snapshotsOf(origin))).isEqualTo(names(plan.kept()));
    assertThat(RetentionPlanner.plan(snapshotsOf(origin), policy, now).deletions()).isEmpty();
  }

  private List<RetentionCandidate> snapshotsOf(String origin) throws StorageException {
    return inventory().snapshotsOf(origin).stream()
        .map(snapshot -> SnapshotTags.read(snapshot, false, false))
        .toList();
  }

  private static SortedSet<String> names(List<RetentionCandidate> snapshots) {
    return snapshots.stream()
        .map(RetentionCandidate::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void removedObjectIsRestorableUntilExpiry() throws Exception {
    place.write("kept");
    snapshot("quiet", "removed", tags());
    var uuid = uuid("removed");
    apply(new Change.Trash(uuid, Duration.ofDays(7)));
    assertThat(names()).doesNotContain("removed");
    var early = new Change.Purge(uuid);
    assertThatThrownBy(() -> plan(early))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("stays in the trash until");
    apply(new Change.RestoreFromTrash(uuid));
    assertThat(uuid("removed")).isEqualTo(uuid);
    assertThat(place.holds(uuid, "kept")).isTrue();
    remove(uuid);
    assertThat(names()).doesNotContain("removed").noneMatch(name -> name.contains("removed"));
  }

  @Test
  void backupsAreIncrementalAndRestoreWithAndWithoutASnapshot() throws Exception {
    var system = place.system();
    var quiet = ProgressMonitor.none();
    var store =
        ObjectStores.open(
            directory.resolve("repository").toString(),
            _ -> Optional.empty(),
            RateLimiter.unlimited());
    var repository =
        ResticRepository.create(store, "secret", InstantSource.system(), new ScryptCost(2, 2, 1));
    var uploads = new ArrayList<SnapshotUploader.UploadResult>();
    for (var name : List.of("base", "lost")) {
      place.write(name);
      snapshot("quiet", name, tags());
      uploads.add(
          new SnapshotUploader(system, inventory(), volume(name), repository)
              .upload(
                  new SnapshotUploader.UploadOptions(name, null, null),
                  (target, change) -> target.apply(target.plan(change), quiet),
                  quiet));
    }
    assertThat(uploads.getLast().base()).isEqualTo("quiet@base");
    var image = BackupImage.open(repository, uploads.getLast().backup(), quiet);
    var pool = inventory().pool(volume("quiet").pool()).orElseThrow();
    remove(uuid("lost"));

    var downloader = new SnapshotDownloader(image, system, inventory(), pool, quiet);
    var restored = downloader.download("restored", (_, change) -> apply(change));

    assertThat(restored.base()).isPresent();
    assertThat(place.holds(restored.volume(), "lost")).isTrue();
    assertThat(downloader.rehearse("drill", "drill", (_, change) -> apply(change)))
        .isEqualTo(uploads.getLast().backup().dataBytes());
    remove(restored.volume());
    remove(uuid("base"));
  }

  @Test
  void unmanagedObjectsAreRemovedOnlyIfSystemAllows() throws StorageException {
    var foreign = volume("foreign");
    assertThatThrownBy(() -> plan(new Change.Purge(foreign.uuid()))).isInstanceOf(Refused.class);
    for (var change :
        List.of(
            new Change.Trash(foreign.uuid(), Duration.ZERO), new Change.Delete(foreign.uuid()))) {
      if (foreign.supports(StorageCapability.TRASH)) {
        assertThat(plan(change).steps()).isNotEmpty();
      } else {
        assertThatThrownBy(() -> plan(change))
            .isInstanceOf(Refused.class)
            .hasMessageContaining("lumeo.managed");
      }
    }
  }

  @Test
  void aVolumeGrowsOnceAndIsThenAsLargeAsWanted() throws StorageException {
    var quiet = volume("quiet");
    var change =
        new Change.ExtendVolume(quiet.uuid(), quiet.sizeBytes() + 16 * MIB, FileSystemResize.LEAVE);
    var plan = plan(change);
    assertThat(apply(plan).result()).isEqualTo(Result.DONE);
    assertThat(volume("quiet").sizeBytes()).isEqualTo(quiet.sizeBytes() + 16 * MIB);
    assertThat(plan(change).isEmpty()).isTrue();
    assertThatThrownBy(() -> apply(plan)).isInstanceOf(StalePlan.class);
  }

  @Test
  void thePoolGrowsAsItsPolicyDecides() throws Exception {
    var pool = pool();
    var rule =
        new GrowthRule(
            GrowthRule.Mode.MANAGED,
            1,
            new SizeOrPercent.Bytes(32 * MIB),
            pool.data().sizeBytes() + 32 * MIB,
            Duration.ZERO,
            new SizeOrPercent.Bytes(0),
            Duration.ZERO);
    var space =
        new AutoExtendInputs.BackingSpace(1 << 30, 1 << 30, pool.unitBytes(), 1, 0, List.of());
    var facts =
        new AutoExtendInputs(
            AutoExtendTargetKind.POOL_DATA,
            pool.name(),
            pool.data().sizeBytes(),
            pool.data(),
            null,
            space,
            null,
            null,
            null,
            null,
            pool.health(),
            null);
    var decision = AutoExtendPolicy.decide(facts, rule, Instant.now());
    assertThat(decision).isInstanceOf(Grow.class);
    long to = ((Grow) decision).toBytes();
    if (pool.supports(StorageCapability.EXTEND_DATA)) {
      assertThat(apply(new Change.ExtendPoolData(pool.uuid(), to)).result()).isEqualTo(Result.DONE);
    } else {
      assertThatThrownBy(() -> plan(new Change.ExtendPoolData(pool.uuid(), to)))
          .isInstanceOf(Unsupported.class);
      place.addDiskSpace(to - pool.data().sizeBytes());
      await().until(() -> sample(pool.uuid()) == to);
      seen = null;
    }
    assertThat(pool().data().sizeBytes()).isEqualTo(to).isGreaterThan(pool.data().sizeBytes());
    assertThat(sample(pool.uuid())).isEqualTo(to);
  }

  private long sample(String uuid) throws StorageException {
    for (var sample : place.system().monitoring().usage()) {
      if (sample.uuid().equals(uuid) && sample.data() != null) {
        return sample.data().sizeBytes();
      }
    }
    throw new AssertionError("nobody says how full " + uuid + " is");
  }

  @Test
  void trimReclaimsBlocks() throws Exception {
    place.writeAndDelete(24 * MIB);
    seen = null;
    var quiet = volume("quiet");
    assertThat(quiet.data()).isNotNull();
    var outcome = apply(new Change.Trim(quiet.uuid()));
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    place.rest();
    seen = null;
    var trimmed = volume("quiet").data();
    assertThat(trimmed).isNotNull();
    assertThat(trimmed.usedBytes()).isLessThanOrEqualTo(quiet.data().usedBytes() - 16 * MIB);
  }

  @Test
  void rollbackRestoresSnapshotContentWithoutDataLoss() throws Exception {
    place.write("before");
    snapshot("quiet", "good", tags());
    place.write("after");
    var quiet = uuid("quiet");
    var good = uuid("good");
    var outcome = apply(new Change.RollBack(quiet, good, true, "safety"));
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    assertThat(place.holds(uuid("quiet"), "before")).isTrue();
    assertThat(place.holds(uuid("quiet"), "after")).isFalse();
    assertThat(place.holds(uuid("safety"), "after")).isTrue();
    assertThat(volume("safety").attributes().sequence())
        .isGreaterThan(volume("good").attributes().sequence());

    apply(new Change.RollBack(quiet, uuid("safety"), true, null));
    assertThat(place.holds(quiet, "after")).isTrue();
    apply(new Change.RollBack(quiet, good, true, null));
    assertThat(place.holds(quiet, "after")).isFalse();
    assertThat(volume("quiet")).returns(quiet, Volume::uuid).returns(null, Volume::origin);
    assertThat(volume("good")).returns(good, Volume::uuid).returns(true, Volume::isSnapshot);
    assertThat(List.of(volume("good"), volume("safety")))
        .extracting(Volume::origin)
        .containsOnly(quiet);
  }

  @Test
  void aRenamedSnapshotOfAPolicyCountsAsModified() throws Exception {
    var tags =
        SnapshotTags.withCreationTags(
            SnapshotTags.of(new PolicyRunKey("renaming", SCHEDULED), uuid("quiet"), tags()),
            "given",
            true);
    apply(new Change.CreateSnapshot(uuid("quiet"), "given", null, true, true, tags));
    assertThat(SnapshotTags.isModified(volume("given"))).isFalse();
    apply(new Change.Rename(uuid("given"), "chosen"));
    assertThat(SnapshotTags.isModified(volume("chosen"))).isTrue();
    remove(uuid("chosen"));
  }

  @Test
  void aCloneOfASnapshotIsAVolumeOfItsOwn() throws Exception {
    place.write("shared");
    snapshot("quiet", "source", tags());
    apply(new Change.CreateClone(uuid("source"), "clone", true, tags()));
    assertThat(volume("clone").isSnapshot()).isFalse();
    assertThat(place.holds(uuid("clone"), "shared")).isTrue();
    remove(uuid("source"));
    assertThat(place.holds(uuid("clone"), "shared")).isTrue();
  }

  @Test
  void snapshotIsVerifiedAndFilesAreRestoredWhereHostHasAccess() throws Exception {
    place.write("sentinel");
    snapshot("quiet", "looked-into", tags());
    place.write("later");
    var restored = Files.createDirectory(directory.resolve("restored"));
    var request =
        new SnapshotInspectionRequest(
            uuid("looked-into"),
            true,
            List.of("sentinel", "later"),
            Map.of("sentinel", sha256("sentinel\n")),
            List.of("/sentinel"),
            restored);
    if (!place.isLookedInto()) {
      assertThatThrownBy(() -> place.system().data().inspect(request, ProgressMonitor.none()))
          .isInstanceOf(Unsupported.class);
      return;
    }
    var inspection = place.system().data().inspect(request, ProgressMonitor.none());
    assertThat(inspection.checks().stream().filter(finding -> !finding.passed()))
        .as(inspection.toString())
        .extracting(CheckOutcome::check)
        .containsExactly("find later");
    assertThat(inspection.checks()).hasSize(5);
    assertThat(restored.resolve("sentinel")).hasContent("sentinel");
    seen = null;
    assertThat(names()).noneMatch(name -> name.contains("verify"));
  }

  private static String sha256(String text) throws NoSuchAlgorithmException {
    var digest = MessageDigest.getInstance("SHA-256");
    return HexFormat.of().formatHex(digest.digest(text.getBytes(StandardCharsets.UTF_8)));
  }

  /// For systems whose plans run in the caller; those of a served pool run in its server.
  ///
  /// @param dying the same system, whose process [dies][Died] between two steps
  public final void expectACutPlanIsFoundAndFinished(StorageSystem dying) throws StorageException {
    snapshot("quiet", "cut", tags());
    var uuid = uuid("cut");

    var trash = new Change.Trash(uuid, Duration.ofDays(1));
    boolean trashHasSteps = plan(trash).steps().size() > 1;
    var plan = dying.plan(trashHasSteps ? trash : completionOfACopy("cut-copy"));
    assertThat(plan.steps()).hasSizeGreaterThan(1);
    assertThatThrownBy(() -> dying.apply(plan, ProgressMonitor.none())).isInstanceOf(Died.class);
    var unfinished = place.system().recovery().unfinishedPlans();
    assertThat(unfinished).hasSize(1);
    assertThat(unfinished.getFirst().plan()).isEqualTo(plan.withMessages(null));
    seen = null;
    var outcome = place.system().recovery().resume(unfinished.getFirst(), ProgressMonitor.none());
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    assertThat(place.system().recovery().unfinishedPlans()).isEmpty();
    if (trashHasSteps) {
      assertThat(names()).doesNotContain("cut").anyMatch(name -> name.endsWith("-cut"));
    } else {
      assertThat(VolumeTags.isIncompleteCopy(volume("cut-copy").tags())).isFalse();
    }
  }

  private Change completionOfACopy(String name) throws StorageException {
    apply(
        new Change.BeginCopy(volume("quiet").pool(), name, MIB, null, "s", "o", SCHEDULED, tags()));
    return new Change.CompleteCopy(uuid(name));
  }

  /// Simulates a process kill.
  public static final class Died extends Error {
    private static final long serialVersionUID = 1;
  }
}
