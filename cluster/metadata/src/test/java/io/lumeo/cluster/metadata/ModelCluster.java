package io.lumeo.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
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
  public static final ExtentGeometry TINY = new ExtentGeometry(4096, 4);
  public static final long BLOCK = TINY.blockBytes();
  public static final long EXTENT = TINY.extentBytes();

  public final ClusterState state;
  final TreeMap<String, ModelDatanode> nodes = new TreeMap<>();
  private long counter;

  public ModelCluster(ExtentGeometry geometry) {
    state = new ClusterState(geometry);
  }

  /// Creates a cluster with datanodes `d1`, `d2`, … on separate hosts.
  public static ModelCluster of(ExtentGeometry geometry, int datanodes, int extentsEach) {
    var cluster = new ModelCluster(geometry);
    for (int n = 1; n <= datanodes; n++) {
      cluster.addNode("d" + n, "h" + n, "z", extentsEach);
    }
    return cluster;
  }

  public static ClusterVolumeChange.Options options(int replicas, boolean thick) {
    return new ClusterVolumeChange.Options(replicas, 1, thick, null, false);
  }

  public static ClusterVolumeChange create(
      String name, long sizeBytes, ClusterVolumeChange.Options options) {
    return new ClusterVolumeChange.Create("#" + name, name, sizeBytes, options, new TreeSet<>());
  }

  public static ClusterVolumeChange snapshot(String of, String name) {
    return new ClusterVolumeChange.Snapshot(
        List.of(new ClusterVolumeChange.SnapshotSpec("#" + of, "#" + name, name, new TreeSet<>())));
  }

  public static ClusterVolumeChange cloneOf(String of, String name, @Nullable Boolean thick) {
    return new ClusterVolumeChange.Clone("#" + of, "#" + name, name, thick, new TreeSet<>());
  }

  static ClusterVolumeChange trash(String name, boolean trashed) {
    return new ClusterVolumeChange.Update("#" + name, null, List.of(), List.of(), trashed, null);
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
    apply(node.report(state.lastCommandIndex()));
    return node;
  }

  public ModelDatanode node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  public ClusterMetadataCommandResult.Applied apply(ClusterMetadataCommand command) {
    var applied = applyUnchecked(command);
    assertEquals(List.of(), state.invariantViolations());
    return applied;
  }

  /// Checks the invariants only after the last command.
  void applyAll(List<? extends ClusterMetadataCommand> commands) {
    commands.forEach(this::applyUnchecked);
    assertEquals(List.of(), state.invariantViolations());
  }

  private ClusterMetadataCommandResult.Applied applyUnchecked(ClusterMetadataCommand command) {
    var outcome =
        state.apply(
            ClusterMetadataCommandCodec.decode(ClusterMetadataCommandCodec.encode(command)));
    return assertInstanceOf(ClusterMetadataCommandResult.Applied.class, outcome, outcome::toString);
  }

  /// Asserts that a command is rejected, and returns the message.
  public String assertRejected(Code code, ClusterMetadataCommand command) {
    var before = image(state);
    var refusal =
        assertInstanceOf(ClusterMetadataCommandResult.Rejected.class, state.apply(command))
            .toException();
    assertEquals(code, refusal.code(), refusal.getMessage());
    assertArrayEquals(before, image(state));
    return String.valueOf(refusal.getMessage());
  }

  public String assertRejected(Code code, ClusterVolumeChange change) {
    return assertRejected(code, command(change));
  }

  ClusterMetadataCommand command(ClusterVolumeChange change) {
    return new ClusterMetadataCommand.ChangeVolumes("change-" + ++counter, change, Instant.EPOCH);
  }

  public void change(ClusterVolumeChange change) {
    apply(command(change));
  }

  public long attach(String name) {
    return apply(new ClusterMetadataCommand.GrantLease("#" + name, "g1", "g1:1", 1, ++counter))
        .commandIndex();
  }

  public ExtentMetadata open(String name, long epoch, int slot) {
    var begun = apply(new ClusterMetadataCommand.BeginOpen("#" + name, epoch, slot));
    var extent = extent(begun.pid());
    var up =
        (extent.written() ? extent.current() : extent.located())
            .stream().filter(id -> state.node(id).orElseThrow().up()).toList();
    up.forEach(id -> node(id).prepare(extent));
    apply(
        new ClusterMetadataCommand.CommitOpen(
            "#" + name, epoch, slot, begun.pid(), begun.commandIndex(), up));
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
        new ClusterMetadataCommand.CloseExtents(
            "#" + name, epoch, List.of(extent.pid()), List.of(extent.generation())));
    apply(new ClusterMetadataCommand.EndLease("#" + name, epoch));
  }

  public void copy(long pid, String to) {
    apply(new ClusterMetadataCommand.AddReplica(pid, to));
    var extent = extent(pid);
    node(to).copy(extent, node(extent.current().getFirst()));
    apply(new ClusterMetadataCommand.MarkReplicaCurrent(pid, extent.version(), to));
  }

  public void drop(long pid, String from) {
    apply(new ClusterMetadataCommand.DropReplica(pid, extent(pid).version(), from, false));
  }

  public void report() {
    nodes.values().forEach(node -> apply(node.report(state.lastCommandIndex())));
  }

  public void scan() {
    do {
      apply(new ClusterMetadataCommand.ScanSpace());
    } while (state.isScanUnfinished());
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
  public void converge() {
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

  public ExtentMetadata extent(long pid) {
    return state.extent(pid).orElseThrow();
  }

  public ExtentMetadata extent(String name, int slot) {
    return extent(state.slot("#" + name, slot).orElseThrow().pid());
  }
}
