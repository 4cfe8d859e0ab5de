package io.lumeo.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A cluster state with model datanodes, and a leader and gateway that never fail. A volume's uuid
/// is `#` followed by its name.
public final class ModelCluster {
  public static final Geometry TINY = new Geometry(4096, 4);
  public static final long BLOCK = TINY.blockBytes();
  public static final long EXTENT = TINY.extentBytes();

  public final ClusterState state;
  final TreeMap<String, ModelDatanode> nodes = new TreeMap<>();
  private long counter;

  public ModelCluster(Geometry geometry) {
    state = new ClusterState(geometry);
  }

  /// Creates a cluster with datanodes `d1`, `d2`, … on separate hosts.
  public static ModelCluster of(Geometry geometry, int datanodes, int extentsEach) {
    var cluster = new ModelCluster(geometry);
    for (int n = 1; n <= datanodes; n++) {
      cluster.addNode("d" + n, "h" + n, "z", extentsEach);
    }
    return cluster;
  }

  public static VolumeChange.Options options(int replicas, boolean thick) {
    return new VolumeChange.Options(replicas, 1, thick, null, false);
  }

  public static VolumeChange create(String name, long sizeBytes, VolumeChange.Options options) {
    return new VolumeChange.Create("#" + name, name, sizeBytes, options, new TreeSet<>());
  }

  public static VolumeChange snapshot(String of, String name) {
    return new VolumeChange.Snapshot(
        List.of(new VolumeChange.SnapshotOf("#" + of, "#" + name, name, new TreeSet<>())));
  }

  public static VolumeChange cloneOf(String of, String name, @Nullable Boolean thick) {
    return new VolumeChange.Clone("#" + of, "#" + name, name, thick, new TreeSet<>());
  }

  static VolumeChange trash(String name, boolean trashed) {
    return new VolumeChange.Update("#" + name, null, List.of(), List.of(), trashed, null);
  }

  static byte[] image(ClusterState state) {
    try {
      var out = new ByteArrayOutputStream();
      state.save(out);
      return out.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public ModelDatanode addNode(String id, String host, String zone, int extents) {
    var geometry = state.geometry();
    var node = new ModelDatanode(id, host, zone, geometry, extents * geometry.extentBytes());
    nodes.put(id, node);
    apply(node.report(state.lastDecision()));
    return node;
  }

  public ModelDatanode node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  public Outcome.Applied apply(Command command) {
    var outcome = state.apply(CommandCodec.decode(CommandCodec.encode(command)));
    var applied = assertInstanceOf(Outcome.Applied.class, outcome, outcome::toString);
    assertEquals(List.of(), state.violations());
    return applied;
  }

  /// Asserts that a command is rejected, and returns the message.
  public String refuse(Code code, Command command) {
    var before = image(state);
    var refusal = assertInstanceOf(Outcome.Refused.class, state.apply(command)).exception();
    assertEquals(code, refusal.code(), refusal.getMessage());
    assertArrayEquals(before, image(state));
    return String.valueOf(refusal.getMessage());
  }

  public String refuse(Code code, VolumeChange change) {
    return refuse(code, command(change));
  }

  Command command(VolumeChange change) {
    return new Command.ChangeVolumes("change-" + ++counter, change, Instant.EPOCH);
  }

  public void change(VolumeChange change) {
    apply(command(change));
  }

  public long attach(String name) {
    return apply(new Command.GrantLease("#" + name, "g1", "g1:1", 1, ++counter)).decision();
  }

  public Extent open(String name, long epoch, int slot) {
    var begun = apply(new Command.BeginOpen("#" + name, epoch, slot));
    var extent = extent(begun.pid());
    var up =
        (extent.written() ? extent.current() : extent.located())
            .stream().filter(id -> state.node(id).orElseThrow().up()).toList();
    up.forEach(id -> node(id).prepare(extent));
    apply(new Command.CommitOpen("#" + name, epoch, slot, begun.pid(), begun.decision(), up));
    return extent(begun.pid());
  }

  /// Attaches, writes blocks of one slot, closes and detaches.
  public void write(String name, int slot, int... blocks) {
    long epoch = attach(name);
    var extent = open(name, epoch, slot);
    for (int block : blocks) {
      long content = ++counter;
      extent.current().forEach(id -> node(id).write(extent.pid(), block, content));
    }
    apply(
        new Command.CloseExtents(
            "#" + name, epoch, List.of(extent.pid()), List.of(extent.generation())));
    apply(new Command.EndLease("#" + name, epoch));
  }

  public void copy(long pid, String to) {
    apply(new Command.AddReplica(pid, to));
    var extent = extent(pid);
    node(to).copy(extent, node(extent.current().getFirst()));
    apply(new Command.ReplicaSynced(pid, extent.version(), to));
  }

  public void drop(long pid, String from) {
    apply(new Command.DropReplica(pid, extent(pid).version(), from, false));
  }

  public void report() {
    nodes.values().forEach(node -> apply(node.report(state.lastDecision())));
  }

  public void scan() {
    do {
      apply(new Command.Scan());
    } while (state.scanIsUnfinished());
  }

  /// Captures the requests that a leader would send now. Running the result delivers them.
  Runnable provisions() {
    var sent = new ArrayList<Runnable>();
    for (var node : nodes.values()) {
      for (var extent : state.extentsToProvision(node.id, 0, Integer.MAX_VALUE)) {
        sent.add(() -> node.provision(extent));
      }
    }
    return () -> sent.forEach(Runnable::run);
  }

  /// Runs until masters and datanodes agree.
  public void settle() {
    report();
    scan();
    provisions().run();
    nodes.values().forEach(node -> node.collectGarbage(state));
    report();
    scan();
  }

  public long allocatedBytes() {
    return state.space().allocatedBytes();
  }

  public VolumeInfo info(String name) {
    return state.volumeInfo(name).orElseThrow();
  }

  public Extent extent(long pid) {
    return state.extent(pid).orElseThrow();
  }

  public Extent extent(String name, int slot) {
    return extent(state.slot("#" + name, slot).orElseThrow().pid());
  }
}
