package io.lumeo.thin.volume;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Simulates a power failure at every operation on the metadata, data and catalog, under random
/// histories of volume operations. Each change must be atomic, and durable once acknowledged.
class ThinVolumeManagerCrashTest {
  private static final int MAX_BLOCKS = 8;
  private static final int DATA_BLOCKS = 200;
  private static final int STEPS = 60;
  private static final int MANY = 10;
  private static final int CRASHES_AT_EACH = 3;

  /// Names are short, so this many tag changes soon trigger a catalog compaction.
  private static final int HISTORY = 240;

  /// A volume's observed state: the first bytes of each possible block, including those exposed by
  /// an extension.
  private record VolumeState(
      ThinVolume.Kind kind,
      int blocks,
      @Nullable String origin,
      Set<String> tags,
      List<Integer> bytes) {

    VolumeState withBlocks(int count) {
      return new VolumeState(kind, count, origin, tags, bytes);
    }

    VolumeState withTags(Set<String> other) {
      return new VolumeState(kind, blocks, origin, other, bytes);
    }

    VolumeState withOrigin(String other) {
      return new VolumeState(kind, blocks, other, tags, bytes);
    }

    VolumeState withBytes(List<Integer> other) {
      return new VolumeState(kind, blocks, origin, tags, other);
    }

    /// Returns a copy truncated at that block.
    VolumeState cutAt(int count) {
      var left = new ArrayList<>(bytes);
      Collections.fill(left.subList(count, MAX_BLOCKS), 0);
      return withBytes(List.copyOf(left));
    }

    VolumeState with(int block, int value) {
      var changed = new ArrayList<>(bytes);
      changed.set(block, value);
      return withBytes(List.copyOf(changed));
    }
  }

  @SeededTest(seeds = 2, nightly = 6)
  void changesAreAtomicAndDurableOnceAcknowledged(Random random) throws IOException {
    new History(random).run();
  }

  private static final class History {
    private final Random random;
    private final SimulatedPool disks;
    private final List<String> log = new ArrayList<>();

    /// The current volumes, and their permitted states after a crash.
    private Map<String, VolumeState> now = new TreeMap<>();

    private Set<Map<String, VolumeState>> possible = new HashSet<>();
    private int nextName;
    private int nextValue = 1;
    private int crashes;

    History(Random random) throws IOException {
      this.disks = SimulatedPool.format(BLOCK, DATA_BLOCKS);
      this.random = random;
    }

    void run() throws IOException {
      try (var volumes = disks.open(null, new SimulatedPoolClock(), false)) {
        settle(now);
        create(volumes);
        var first = now.keySet().iterator().next();
        for (int i = 0; i < HISTORY; i++) {
          volumes.setTags(first, Set.of());
        }
        disks.inject((operation, _, _) -> {
          for (int i = 0; operation != DiskFault.Operation.READ && i < CRASHES_AT_EACH; i++) {
            crash();
          }
        });
        for (int step = 0; step < STEPS; step++) {
          step(volumes);
        }
        disks.inject(DiskFault.NONE);
      }
      assertThat(crashes).as("crashes").isGreaterThan(500);
      assertThat(readAll(disks.copy())).isEqualTo(now);
    }

    private void crash() {
      crashes++;
      var chance = new Random(random.nextLong());
      try {
        var found = readAll(disks.crash(chance));
        if (!possible.contains(found)) {
          throw new AssertionError("%s is found, possible are %s".formatted(found, possible));
        }
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError(e.getMessage() + "\n" + String.join("\n", log), e);
      }
    }

    /// Reads every volume after extending it to the maximum size.
    private static Map<String, VolumeState> readAll(SimulatedPool crashed) throws IOException {
      var found = new TreeMap<String, VolumeState>();
      try (var volumes = crashed.open(null, new SimulatedPoolClock(), false)) {
        for (var volume : volumes.list()) {
          int blocks = (int) (volume.sizeBytes() / BLOCK);
          if (!volume.isSnapshot()) {
            volumes.resize(volume.name(), (long) MAX_BLOCKS * BLOCK);
          }
          found.put(
              volume.name(),
              new VolumeState(
                  volume.kind(),
                  blocks,
                  volume.origin(),
                  Set.copyOf(volume.tags()),
                  firstBytes(volumes, volume.name())));
        }
      }
      ThinPoolFixture.checkConsistent(crashed.metadata().copy());
      return found;
    }

    private static List<Integer> firstBytes(ThinVolumeManager volumes, String name)
        throws IOException {
      var values = new ArrayList<Integer>(Collections.nCopies(MAX_BLOCKS, 0));
      try (var device = volumes.open(name)) {
        var first = MemorySegment.ofArray(new byte[1]);
        for (int block = 0; block < device.sizeBytes() / BLOCK; block++) {
          device.read((long) block * BLOCK, first);
          values.set(block, (int) first.get(ValueLayout.JAVA_BYTE, 0));
        }
      }
      return List.copyOf(values);
    }

    // Operations and their permitted intermediate states

    private void step(ThinVolumeManager volumes) throws IOException {
      int dice = random.nextInt(100);
      if (now.size() < 3 || all(false).isEmpty() || (dice < 8 && now.size() < MANY)) {
        create(volumes);
      } else if (dice < 35) {
        write(volumes, any(false));
      } else if (dice < 48) {
        snapshot(volumes);
      } else if (dice < 53) {
        cloneOf(volumes, any(true));
      } else if (dice < 65) {
        rename(volumes, any(true));
      } else if (dice < 72) {
        delete(volumes, any(true));
      } else if (dice < 80) {
        rollBack(volumes);
      } else if (dice < 95) {
        resize(volumes, any(false));
      } else if (dice < 97) {
        freeze(volumes, any(false));
      } else {
        tag(volumes, any(true));
      }
    }

    private String any(boolean snapshotsToo) {
      var names = all(snapshotsToo);
      return names.get(random.nextInt(names.size()));
    }

    private List<String> all(boolean snapshotsToo) {
      return now.entrySet().stream()
          .filter(entry -> snapshotsToo || entry.getValue().kind() != ThinVolume.Kind.SNAPSHOT)
          .map(Map.Entry::getKey)
          .toList();
    }

    private String newName() {
      return "v" + nextName++;
    }

    private interface Work {
      void run() throws IOException;
    }

    /// Applies a change that results in `after`, with the permitted intermediate states in
    /// `between`.
    private void change(
        String what,
        Map<String, VolumeState> after,
        List<Map<String, VolumeState>> between,
        Work work)
        throws IOException {
      log.add(what);
      possible = new HashSet<>(between);
      possible.add(now);
      possible.add(after);
      work.run();
      settle(after);
    }

    private void settle(Map<String, VolumeState> found) {
      now = Collections.unmodifiableMap(new TreeMap<>(found));
      possible = Set.of(now);
    }

    private Map<String, VolumeState> nowWith(String name, VolumeState found) {
      var changed = new TreeMap<>(now);
      changed.put(name, found);
      return changed;
    }

    private void create(ThinVolumeManager volumes) throws IOException {
      var name = newName();
      int blocks = 1 + random.nextInt(MAX_BLOCKS);
      var found =
          new VolumeState(
              ThinVolume.Kind.VOLUME,
              blocks,
              null,
              Set.of(),
              List.copyOf(Collections.nCopies(MAX_BLOCKS, 0)));
      change(
          "create %s of %d".formatted(name, blocks),
          nowWith(name, found),
          List.of(),
          () -> volumes.createVolume(name, (long) blocks * BLOCK, Set.of(), null, null));
    }

    private void write(ThinVolumeManager volumes, String name) throws IOException {
      var before = now.get(name);
      int block = random.nextInt(before.blocks());
      int value = 1 + nextValue++ % 100;
      change(
          "write %d to block %d of %s".formatted(value, block, name),
          nowWith(name, before.with(block, value)),
          List.of(),
          () -> {
            try (var device = volumes.open(name)) {
              device.write((long) block * BLOCK, bytes(value, 512));
              device.flush();
            }
          });
    }

    private void snapshot(ThinVolumeManager volumes) throws IOException {
      if (now.size() >= MANY) {
        return;
      }
      var after = new TreeMap<>(now);
      var requests = new ArrayList<ThinVolumeManager.SnapshotRequest>();
      for (int i = 0; i <= random.nextInt(3); i++) {
        var name = newName();
        var origin = any(true);
        var from = now.get(origin);
        requests.add(
            new ThinVolumeManager.SnapshotRequest(name, volumes.get(origin).id(), Set.of("kept")));
        after.put(
            name,
            new VolumeState(
                ThinVolume.Kind.SNAPSHOT, from.blocks(), origin, Set.of("kept"), from.bytes()));
      }
      change("snapshots " + requests, after, List.of(), () -> volumes.createSnapshots(requests));
    }

    private void cloneOf(ThinVolumeManager volumes, String origin) throws IOException {
      if (now.size() >= MANY) {
        return;
      }
      var name = newName();
      var from = now.get(origin);
      change(
          "clone %s of %s".formatted(name, origin),
          nowWith(
              name,
              new VolumeState(
                  ThinVolume.Kind.CLONE, from.blocks(), origin, Set.of(), from.bytes())),
          List.of(),
          () -> volumes.createClone(name, origin, Set.of()));
    }

    private void freeze(ThinVolumeManager volumes, String name) throws IOException {
      var from = now.get(name);
      change(
          "freeze " + name,
          nowWith(
              name,
              new VolumeState(
                  ThinVolume.Kind.SNAPSHOT,
                  from.blocks(),
                  from.origin(),
                  from.tags(),
                  from.bytes())),
          List.of(),
          () -> volumes.freeze(volumes.get(name).id()));
    }

    private void rename(ThinVolumeManager volumes, String name) throws IOException {
      var newName = newName();
      var after = new TreeMap<String, VolumeState>();
      now.forEach((known, found) ->
          after.put(
              known.equals(name) ? newName : known,
              name.equals(found.origin()) ? found.withOrigin(newName) : found));
      change(
          "rename %s to %s".formatted(name, newName),
          after,
          List.of(),
          () -> volumes.rename(name, newName));
    }

    private void delete(ThinVolumeManager volumes, String name) throws IOException {
      var after = new TreeMap<>(now);
      after.remove(name);
      change(
          "delete " + name, after, List.of(), () -> volumes.delete(name, PoolProgressMonitor.NONE));
    }

    /// After any power failure, the volume is at least as large as its content.
    private void rollBack(ThinVolumeManager volumes) throws IOException {
      var name = any(false);
      var snapshot = any(true);
      if (name.equals(snapshot)) {
        return;
      }
      var before = now.get(name);
      var from = now.get(snapshot);
      var after = before.withBlocks(from.blocks()).withBytes(from.bytes());
      int larger = Math.max(before.blocks(), after.blocks());
      change(
          "roll back %s to %s".formatted(name, snapshot),
          nowWith(name, after),
          List.of(
              nowWith(name, before.withBlocks(larger)), nowWith(name, after.withBlocks(larger))),
          () -> volumes.rollback(name, snapshot));
    }

    /// The tail may be freed before the size changes.
    private void resize(ThinVolumeManager volumes, String name) throws IOException {
      var before = now.get(name);
      int blocks = 1 + random.nextInt(MAX_BLOCKS);
      var cut = before.cutAt(Math.min(blocks, before.blocks()));
      change(
          "resize %s to %d".formatted(name, blocks),
          nowWith(name, cut.withBlocks(blocks)),
          List.of(nowWith(name, cut)),
          () -> volumes.resize(name, (long) blocks * BLOCK));
    }

    private void tag(ThinVolumeManager volumes, String name) throws IOException {
      var tags = Set.of("t" + random.nextInt(100));
      change(
          "tag %s %s".formatted(name, tags),
          nowWith(name, now.get(name).withTags(tags)),
          List.of(),
          () -> volumes.setTags(name, tags));
    }
  }
}
