package io.lumeo.simulation;

import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SimulatedEventLoop;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// A simulated cluster with one written volume, and the steps that stories about masters share.
final class ClusterScenario {
  static final String VOLUME = "data";

  final SimulatedCluster cluster;
  final int extentBytes;
  final int blockBytes;
  final int extents;
  final AttachedVolume volume;

  /// Four extents in three replicas.
  ClusterScenario(Random random) throws ClusterException {
    this(random, Shape.SMALL, 4, thin(3));
  }

  /// Fills the volume with ones through `gateway-1`, which keeps it attached.
  ClusterScenario(Random random, Shape shape, int extents, ClusterVolumeChange.Options options)
      throws ClusterException {
    this.cluster = new SimulatedCluster(random, shape);
    this.extentBytes = (int) shape.geometry().extentBytes();
    this.blockBytes = shape.geometry().blockBytes();
    this.extents = extents;
    cluster.create(VOLUME, extents, options);
    volume = cluster.attach("gateway-1", VOLUME);
    fill(1);
  }

  static Duration seconds(double seconds) {
    return Duration.ofMillis((long) (seconds * 1000));
  }

  static void assertRefused(ThrowingCallable call, Code code, String text) {
    assertThatThrownBy(call)
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(
            ClusterException.class, refusal -> assertThat(refusal.code()).isEqualTo(code));
  }

  /// Writes the whole volume, and flushes.
  void fill(int value) throws ClusterException {
    for (int slot = 0; slot < extents; slot++) {
      cluster.write(volume, (long) slot * extentBytes, extentBytes, value);
    }
    cluster.await(volume.flush());
  }

  /// A durable write to the first block of a slot.
  CompletableFuture<Ack> startWrite(int slot, int value) {
    return volume.write(
        (long) slot * extentBytes, MemorySegment.ofArray(filled(blockBytes, value)), true);
  }

  void assertFilled(AttachedVolume attached, int value) throws ClusterException {
    int size = extents * extentBytes;
    assertThat(cluster.read(attached, 0, size)).isEqualTo(filled(size, value));
  }

  ExtentMetadata extent(int slot) {
    return cluster.extent(VOLUME, slot);
  }

  List<ExtentMetadata> allExtents() {
    return IntStream.range(0, extents).mapToObj(this::extent).toList();
  }

  /// A datanode with a replica of the first extent.
  String holder() {
    return extent(0).current().getFirst();
  }

  MemoryExtentStore store(String datanode) {
    return cluster.stores(datanode).getFirst();
  }

  List<String> followers() {
    var leader = cluster.leader();
    return cluster.names(PeerIdentity.Role.MASTER).stream()
        .filter(name -> !name.equals(leader))
        .toList();
  }

  boolean isUp(String datanode) {
    return cluster.state().node(datanode).filter(DatanodeMetadata::up).isPresent();
  }

  ClusterStatus status() throws ClusterException {
    return cluster.call(new ClusterAdminRequest.GetStatus(false));
  }

  ClusterStatus.DatanodeInfo status(String datanode) throws ClusterException {
    return status().datanodes().stream()
        .filter(it -> it.status().node().equals(datanode))
        .findAny()
        .orElseThrow();
  }

  /// Asks one master, whether it leads or not.
  <R extends Record> R callMaster(String master, ClusterRequest<R> request)
      throws ClusterException {
    var loop = new SimulatedEventLoop(cluster.clock, new Random(0));
    var network =
        cluster.network.from(
            "operator", new PeerIdentity(PeerIdentity.Role.ADMIN, "operator"), loop);
    return cluster.await(network.call(master, request, seconds(10)));
  }

  Duration awaitDown(String datanode) {
    return cluster.runUntil(datanode + " is down", () -> !isUp(datanode));
  }

  /// Until every extent has the replicas that it should, and no others.
  Duration awaitFullyReplicated() {
    var took =
        cluster.runUntil(
            "all extents are fully replicated", () -> cluster.state().extentsToRepair(1).isEmpty());
    assertThat(cluster.state().invariantViolations()).isEmpty();
    return took;
  }

  /// Ends the lease, and with that the writing of all extents.
  void detach() throws ClusterException {
    cluster.await(volume.detach());
    cluster.runUntil(
        "all extents are closed", () -> cluster.state().activeExtents(VOLUME).isEmpty());
  }

  /// From now on collects the requests of one kind, with their receivers.
  <T> List<Map.Entry<String, T>> watch(Class<T> kind) {
    var seen = new ArrayList<Map.Entry<String, T>>();
    cluster.intercept((from, to, request, service) -> {
      if (kind.isInstance(request)) {
        seen.add(Map.entry(to, kind.cast(request)));
      }
      return service.handle(from, request);
    });
    return seen;
  }
}
