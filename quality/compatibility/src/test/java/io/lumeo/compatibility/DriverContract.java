package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyComparer;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;

/// A random history of one volume, its snapshots and their copies, checked against byte arrays.
/// After every reported success the contents must equal the model's, whatever the drivers are.
final class DriverContract {
  private static final int SIZE_STEP_BYTES = 4 << 20;
  private static final int DISCARD_BYTES = 256 << 10;
  private static final int PAGE_BYTES = 4096;
  private static final RetentionPolicy KEEP_TWO =
      new RetentionPolicy(
          "contract",
          ZoneOffset.UTC,
          Map.of(),
          RetentionPolicy.Pick.NEWEST,
          2,
          null,
          1,
          Duration.ofHours(6),
          100);

  private enum Step {
    WRITE,
    DISCARD,
    RESIZE,
    SNAPSHOT,
    ROLL_BACK,
    COPY,
    INTERRUPTED_COPY,
    RETENTION,
    MODIFY_COPY,
    MODIFY_SNAPSHOT,
    RENAME_SNAPSHOT,
    COMPARE
  }

  private final DriverFixture source;
  private final DriverFixture target;
  private final String targetPool;
  private final Random random;
  private final String prefix;
  private final String volume;
  private final List<String> history = new ArrayList<>();

  // The model. Snapshots and complete copies are keyed by UUID.
  private byte[] content = new byte[SIZE_STEP_BYTES];
  private final SequencedMap<String, byte[]> snapshots = new LinkedHashMap<>();
  private final SequencedMap<String, byte[]> copies = new LinkedHashMap<>();
  private final Set<String> notOfPolicy = new HashSet<>();
  private int names;

  DriverContract(DriverFixture source, DriverFixture target, Random random)
      throws StorageException {
    this.source = source;
    this.target = target;
    this.targetPool = target.pool();
    this.random = random;
    prefix = "v" + random.nextInt(1_000_000);
    volume =
        apply(
                source.system(),
                new Change.CreateVolume(source.pool(), prefix, content.length, new TreeSet<>()))
            .volumes()
            .getFirst();
  }

  /// Each round takes every kind of step, in a random order.
  void run(int rounds) {
    var steps = new ArrayList<>(List.of(Step.WRITE, Step.SNAPSHOT, Step.COPY));
    for (int i = 0; i < rounds; i++) {
      var round = new ArrayList<>(List.of(Step.values()));
      round.addAll(List.of(Step.WRITE, Step.SNAPSHOT, Step.ROLL_BACK));
      Collections.shuffle(round, random);
      steps.addAll(round);
    }
    try {
      for (var step : steps) {
        history.add(step.name());
        take(step);
      }
      copy(snapshot());
      expectAll(source, snapshots);
      expectAll(target, copies);
    } catch (Exception | AssertionError failure) {
      throw new AssertionError("after " + history, failure);
    }
  }

  private void take(Step step) throws Exception {
    switch (step) {
      case WRITE -> assertThat(write(source, find(source, volume), content)).isTrue();
      case DISCARD -> assertThat(discard(source, find(source, volume), content)).isTrue();
      case RESIZE -> resize();
      case SNAPSHOT -> snapshot();
      case ROLL_BACK -> rollBack();
      case COPY -> copy(pick(snapshots));
      case INTERRUPTED_COPY -> interruptAndResume();
      case RETENTION -> applyRetention();
      case MODIFY_COPY -> modify(target, copies);
      case MODIFY_SNAPSHOT -> modify(source, snapshots);
      case RENAME_SNAPSHOT -> rename();
      case COMPARE -> compare();
    }
  }

  private boolean write(DriverFixture site, Volume written, byte[] model) throws Exception {
    int offset = random.nextInt(model.length / PAGE_BYTES) * PAGE_BYTES;
    int length = Math.min(random.nextInt(1, 128) * PAGE_BYTES, model.length - offset);
    byte value = (byte) random.nextInt(1, 128);
    boolean accepted = site.write(written, new VolumeRange(offset, length), value);
    if (accepted) {
      Arrays.fill(model, offset, offset + length, value);
    }
    return accepted;
  }

  private boolean discard(DriverFixture site, Volume trimmed, byte[] model) throws Exception {
    int offset = random.nextInt(model.length / DISCARD_BYTES) * DISCARD_BYTES;
    int length = Math.min(random.nextInt(1, 9) * DISCARD_BYTES, model.length - offset);
    boolean accepted = site.discard(trimmed, new VolumeRange(offset, length));
    if (accepted) {
      Arrays.fill(model, offset, offset + length, (byte) 0);
    }
    return accepted;
  }

  private void resize() throws Exception {
    boolean shrinks =
        content.length > SIZE_STEP_BYTES
            && find(source, volume).supports(StorageCapability.SHRINK)
            && random.nextBoolean();
    content =
        Arrays.copyOf(content, content.length + (shrinks ? -SIZE_STEP_BYTES : SIZE_STEP_BYTES));
    apply(
        source.system(),
        shrinks
            ? new Change.ShrinkVolume(volume, content.length)
            : new Change.ExtendVolume(volume, content.length, Change.FileSystemResize.LEAVE));
    expect(source, find(source, volume), content);
  }

  private String snapshot() throws Exception {
    var name = newName();
    var run = new PolicyRunKey(KEEP_TWO.id(), Instant.EPOCH.plusSeconds(names));
    var tags =
        SnapshotTags.withCreationTags(SnapshotTags.of(run, volume, new TreeSet<>()), name, true);
    apply(source.system(), new Change.CreateSnapshot(volume, name, null, false, true, tags));
    return remember(name);
  }

  private String remember(String name) throws Exception {
    var snapshot = named(source, name);
    snapshots.put(snapshot.uuid(), content.clone());
    expect(source, snapshot, content);
    return snapshot.uuid();
  }

  private void rollBack() throws Exception {
    var snapshot = find(source, pick(snapshots));
    boolean keep =
        snapshots.size() == 1 || VolumeTags.isHeld(snapshot.tags()) || random.nextInt(4) > 0;
    var safety = random.nextBoolean() ? newName() : null;
    apply(source.system(), new Change.RollBack(volume, snapshot.uuid(), keep, safety));
    if (safety != null) {
      notOfPolicy.add(remember(safety));
    }
    content = (keep ? snapshots.get(snapshot.uuid()) : snapshots.remove(snapshot.uuid())).clone();
    var after = source.system().basicInventory();
    expect(source, after.volume(volume).orElseThrow(), content);
    assertThat(after.snapshotsOf(volume))
        .filteredOn(one -> one.pool().equals(snapshot.pool()))
        .extracting(Volume::uuid)
        .containsExactlyInAnyOrderElementsOf(snapshots.keySet());
  }

  private void copy(String snapshot) throws Exception {
    var copied = copy(snapshot, newName(), ProgressMonitor.none());
    var copy = find(target, copied.volume());
    assertThat(copy.isIncompleteCopy()).isFalse();
    expect(target, copy, snapshots.get(snapshot));
    copies.put(copy.uuid(), snapshots.get(snapshot).clone());
  }

  private SnapshotCopyResult copy(String snapshot, String name, ProgressMonitor progress)
      throws StorageException {
    return new SnapshotCopier(source.system(), target.system(), DriverContract::apply)
        .copy(
            new SnapshotCopyRequest(snapshot, targetPool, name, new TreeSet<>(), "contract"),
            progress);
  }

  /// Stops a copy during its transfer or its verification, tries to use it, and resumes it.
  private void interruptAndResume() throws Exception {
    take(Step.WRITE);
    var snapshot = snapshot();
    var name = newName();
    var stop = new StopDuring(random.nextBoolean() ? "copy" : "verify");
    assertThatThrownBy(() -> copy(snapshot, name, stop))
        .isInstanceOf(StorageException.Cancelled.class);
    var incomplete = named(target, name);
    assertThat(incomplete.isIncompleteCopy()).isTrue();
    var uuid = incomplete.uuid();
    for (var use :
        List.of(
            new Change.CreateClone(uuid, "clone", true, new TreeSet<>()),
            new Change.CreateSnapshot(uuid, "snap", null, false, true, new TreeSet<>()),
            new Change.RollBack(uuid, uuid, true, null))) {
      assertThatThrownBy(() -> target.system().plan(use)).hasMessageContaining("incomplete copy");
    }
    var inspection =
        new SnapshotInspectionRequest(uuid, true, List.of(), Map.of(), List.of(), null);
    assertThatThrownBy(() -> target.system().data().inspect(inspection, ProgressMonitor.none()))
        .hasMessageContaining("incomplete copy");
    if (random.nextInt(4) > 0) {
      write(target, incomplete, new byte[(int) incomplete.sizeBytes()]);
    }
    copy(snapshot);
  }

  private void applyRetention() throws StorageException {
    var facts =
        source.system().basicInventory().snapshotsOf(volume).stream()
            .map(snapshot -> SnapshotTags.read(snapshot, false, false))
            .toList();
    // The host's clock may be a little ahead of ours.
    for (var verdict :
        RetentionPlanner.plan(facts, KEEP_TWO, Instant.now().plus(Duration.ofHours(1)))
            .verdicts()) {
      if (!verdict.keep()) {
        var uuid = verdict.snapshot().uuid();
        assertThat(notOfPolicy).doesNotContain(uuid);
        apply(source.system(), new Change.Delete(uuid));
        snapshots.remove(uuid);
      }
    }
  }

  private void modify(DriverFixture site, SequencedMap<String, byte[]> models) throws Exception {
    var uuid = pick(models);
    if (random.nextBoolean()) {
      write(site, find(site, uuid), models.get(uuid));
    } else {
      discard(site, find(site, uuid), models.get(uuid));
    }
  }

  private void rename() throws Exception {
    var snapshot = pick(snapshots);
    source.rename(find(source, snapshot), newName());
    notOfPolicy.add(snapshot);
  }

  private void compare() throws StorageException {
    var results =
        new SnapshotCopyComparer(source.system(), target.system(), DriverContract::apply)
            .compare(volume, targetPool, ProgressMonitor.none());
    assertThat(results).isNotEmpty();
    for (var result : results) {
      var pair = result.pair();
      assertThat(result.equal())
          .as(pair.copy().name())
          .isEqualTo(
              Arrays.equals(snapshots.get(pair.snapshot().uuid()), copies.get(pair.copy().uuid())));
    }
  }

  /// Prefers the newest, which is the next base.
  private String pick(SequencedMap<String, byte[]> models) {
    return random.nextBoolean()
        ? models.lastEntry().getKey()
        : List.copyOf(models.keySet()).get(random.nextInt(models.size()));
  }

  private String newName() {
    return prefix + "-" + ++names;
  }

  private static PlanOutcome apply(StorageSystem system, Change change) throws StorageException {
    try {
      return system.apply(system.planFromCachedState(change), ProgressMonitor.none());
    } catch (StorageException.StalePlan _) {
      // The history also changes storage behind the driver. Plan again, as the change pipeline
      // does.
      return system.apply(system.plan(change), ProgressMonitor.none());
    }
  }

  private static Volume find(DriverFixture site, String uuid) throws StorageException {
    return site.system().basicInventory().volume(uuid).orElseThrow();
  }

  private static Volume named(DriverFixture site, String name) throws StorageException {
    return site.system().basicInventory().volumes().stream()
        .filter(one -> one.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static void expectAll(DriverFixture site, Map<String, byte[]> models) throws Exception {
    var inventory = site.system().basicInventory();
    for (var model : models.entrySet()) {
      expect(site, inventory.volume(model.getKey()).orElseThrow(), model.getValue());
    }
  }

  private static void expect(DriverFixture site, Volume actual, byte[] model) throws Exception {
    assertThat(actual.sizeBytes()).as(actual.name()).isEqualTo(model.length);
    assertThat(site.holds(actual, model)).as("the content of %s", actual.name()).isTrue();
  }

  /// Cancels a copy in a phase, but not before its transfer has begun.
  static final class StopDuring implements ProgressMonitor {
    private final String phase;
    private boolean transferring;
    private boolean reached;

    StopDuring(String phase) {
      this.phase = phase;
    }

    @Override
    public void report(String what, long done, long total) {
      transferring |= what.equals("copy");
      reached |= transferring && what.equals(phase);
    }

    @Override
    public boolean isCancelled() {
      return reached;
    }
  }
}
