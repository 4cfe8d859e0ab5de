package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.EXTENT;
import static io.lumeo.cluster.datanode.DatanodeFixture.disk;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.ReplicaLabel;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/// A volume with snapshots on one datanode with a fast and a slow disk. It plays master and
/// gateway, and checks every read against a model.
final class TieredVolume {
  /// The size of a small request, like 4 KiB in a real block.
  static final int SMALL = BLOCK / 64;

  final DatanodeFixture rig;
  final DatanodeFixture.Node node;

  private final Random random;
  private final Map<Integer, Extent> slots = new TreeMap<>();
  private final Deque<Set<Extent>> snapshots = new ArrayDeque<>();
  private final Map<Long, Extent> stored = new HashMap<>();
  private long commandIndex;

  private static final class Extent {
    final long pid;
    final byte[] bytes;
    long sequence;

    Extent(long pid, byte[] bytes) {
      this.pid = pid;
      this.bytes = bytes;
    }
  }

  TieredVolume(Random random, int fastExtents) {
    this.random = random;
    rig = new DatanodeFixture(random);
    node = rig.node("a", disk("fast", true, fastExtents), disk("slow", false, 256));
  }

  long pid(int slot) {
    return extent(slot).pid;
  }

  boolean isFast(int slot) {
    return node.report(pid(slot)).performance() != null;
  }

  /// The slots whose current extent is in the performance tier.
  List<Integer> fastSlots() {
    return slots.keySet().stream().filter(this::isFast).toList();
  }

  Datanode.TierCounters counters() {
    return node.datanode().tierCounters();
  }

  /// Writes the slots from `first` to before `end` once, as a stream does.
  void fill(int first, int end) {
    for (int slot = first; slot < end; slot++) {
      for (int offset = 0; offset < EXTENT; offset += 4 * BLOCK) {
        write(slot, offset, 4 * BLOCK);
      }
      rig.pass(Duration.ofSeconds(2));
    }
  }

  void write(int slot, int offset, int lengthBytes) {
    var extent = writable(slot);
    var data = new byte[lengthBytes];
    random.nextBytes(data);
    System.arraycopy(data, 0, extent.bytes, offset, lengthBytes);
    node.tell(
        new DatanodeRequest.Write(
            extent.pid, extent.pid, ++extent.sequence, offset, MemorySegment.ofArray(data), true));
  }

  void read(int slot, int offset, int lengthBytes) {
    read(extent(slot), offset, lengthBytes);
  }

  void readRandomly(int slot, int requests) {
    for (int i = 0; i < requests; i++) {
      read(slot, randomOffset(), SMALL);
    }
  }

  void writeRandomly(int slot, int requests) {
    for (int i = 0; i < requests; i++) {
      write(slot, randomOffset(), SMALL);
    }
  }

  /// Reads the volume and its snapshots once, in order.
  void scan(int requestBytes) {
    for (var extent : new TreeMap<>(stored).values()) {
      for (int offset = 0; offset < EXTENT; offset += requestBytes) {
        read(extent, offset, requestBytes);
      }
    }
  }

  /// Takes a snapshot, and deletes all but the last `keep`.
  void snapshot(int keep) {
    snapshots.addLast(new HashSet<>(slots.values()));
    while (snapshots.size() > keep) {
      snapshots.removeFirst();
    }
    collectGarbage();
  }

  /// Unmaps the slots from `first` on.
  void truncate(int first) {
    slots.keySet().removeIf(slot -> slot >= first);
    collectGarbage();
  }

  /// Cuts the datanode's power, and forgets the extents that it has lost.
  void loseFastDisk() {
    var lost = stored.values().stream().filter(it -> node.store(0).holds(it.pid)).toList();
    node.store(0).fail();
    node.crash();
    snapshot(Integer.MAX_VALUE); // the sessions have ended, so the next writes need new extents
    slots.values().removeAll(lost);
    stored.values().removeAll(lost);
  }

  private int randomOffset() {
    return SMALL * random.nextInt(EXTENT / SMALL);
  }

  private Extent extent(int slot) {
    return Objects.requireNonNull(slots.get(slot));
  }

  private void read(Extent extent, int offset, int lengthBytes) {
    var reply =
        node.call(
            new DatanodeRequest.Read(
                extent.pid, extent.pid, DatanodeRequest.CLOSED, offset, lengthBytes));
    assertThat(reply.bytes().segment().toArray(ValueLayout.JAVA_BYTE))
        .isEqualTo(Arrays.copyOfRange(extent.bytes, offset, offset + lengthBytes));
  }

  /// Pids and generations come from one counter, so that an extent's generation is its pid.
  private Extent writable(int slot) {
    var old = slots.get(slot);
    if (old != null && (snapshots.isEmpty() || !snapshots.getLast().contains(old))) {
      return old;
    }
    var extent = new Extent(++commandIndex, old == null ? new byte[EXTENT] : old.bytes.clone());
    long origin = old == null ? 0 : old.pid;
    var label = new ReplicaLabel(1, 0, slot, 0);
    node.write(
        new PrepareEntry(
            extent.pid, extent.pid, 0, origin, origin, true, false, SessionMode.FRESH, label));
    slots.put(slot, extent);
    stored.put(extent.pid, extent);
    return extent;
  }

  private void collectGarbage() {
    var garbage = new ArrayList<>(new TreeMap<>(stored).values());
    garbage.removeAll(slots.values());
    snapshots.forEach(garbage::removeAll);
    stored.values().removeAll(garbage);
    node.tell(
        new DatanodeRequest.DeleteReplicas(
            ++commandIndex, garbage.stream().map(it -> it.pid).toList()));
  }
}
