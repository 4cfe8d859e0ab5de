package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.files.FileSpanData;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SimulatedEventLoop;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// A simulated cluster with files that are to be erasure-coded, and a client that never dies.
final class ErasureCodingFixture {
  static final ExtentGeometry GEOMETRY = new ExtentGeometry(16, 32);

  final SimulatedCluster cluster;

  /// The uploaded data, by version id.
  final SortedMap<Long, byte[]> uploaded = new TreeMap<>();

  private final Random random;
  private final RedundancyPolicy.ErasureCoding coding;
  private final SimulatedEventLoop loop;
  private final AsyncFileClient client;

  ErasureCodingFixture(Random random, int datanodes, int data, int parity) {
    this(random, datanodes, new RedundancyPolicy.ErasureCoding(data, parity, Duration.ZERO, 0));
  }

  ErasureCodingFixture(Random random, int datanodes, RedundancyPolicy.ErasureCoding coding) {
    this(random, datanodes, 1, coding);
  }

  ErasureCodingFixture(
      Random random, int datanodes, int zones, RedundancyPolicy.ErasureCoding coding) {
    this.random = random;
    this.coding = coding;
    cluster =
        new SimulatedCluster(
            random, new Shape(GEOMETRY, 3, datanodes, 0, 1, 16 * 512).withZones(zones));
    loop = new SimulatedEventLoop(cluster.clock, random);
    var network =
        cluster.network.from("client", new PeerIdentity(PeerIdentity.Role.ADMIN, "client"), loop);
    var masters = cluster.names(PeerIdentity.Role.MASTER);
    var settings = new Gateway.Settings("client", "", "", "", masters, GEOMETRY, cluster.timings);
    var gateway = new Gateway(loop, network, settings);
    gateway.start();
    client = new AsyncFileClient(loop, network, gateway, settings);
  }

  /// Uploads a file of one span, and gives its id.
  long upload(int sizeBytes) throws ClusterException {
    var bytes = new byte[sizeBytes];
    random.nextBytes(bytes);
    var path = "file-" + random.nextLong();
    Supplier<CompletableFuture<ClusterFileRequest.ChangeReply>> put =
        () ->
            client
                .newUpload(path)
                .finish(
                    FileSpanData.of(Payload.copyOf(MemorySegment.ofArray(bytes)), GEOMETRY),
                    new RedundancyPolicy(3, coding),
                    "",
                    content ->
                        new ClusterFileChange.Put(
                            path, content, new TreeMap<>(), FilePrecondition.NONE));
    long id = cluster.await(onLoop(put)).id();
    uploaded.put(id, bytes);
    return id;
  }

  /// Uploads a file of a random size into a segment of its own, and seals that.
  long uploadSealed() throws ClusterException {
    long id = upload(random.nextInt(1, FileSpan.maxBytes(GEOMETRY) + 1));
    seal();
    return id;
  }

  /// A file that fills all data fragments, once it is coded and its replicas are gone.
  long uploadCoded() throws ClusterException {
    long id = upload(FileSpan.maxBytes(GEOMETRY));
    seal();
    awaitStable();
    return id;
  }

  void release() throws ClusterException {
    cluster.await(onLoop(client::release));
  }

  void seal() throws ClusterException {
    release();
    cluster.call(new ClusterFileRequest.SealForEncoding());
  }

  void change(ClusterFileChange change) throws ClusterException {
    cluster.await(onLoop(() -> client.change(change)));
  }

  CompletableFuture<byte[]> startRead(long id, int position, int lengthBytes) {
    return onLoop(
        () -> client.reader(id).read(position, lengthBytes).thenApply(SimulatedFileClients::join));
  }

  byte[] read(long id) throws ClusterException {
    return cluster.await(startRead(id, 0, uploaded.get(id).length));
  }

  void assertReadable() throws ClusterException {
    for (var file : uploaded.entrySet()) {
      assertThat(read(file.getKey())).isEqualTo(file.getValue());
    }
  }

  List<DamagedFileRange> verify(long id) throws ClusterException {
    return cluster.await(onLoop(() -> client.reader(id).check(0, uploaded.get(id).length)));
  }

  /// Rewrites silently corrupted segments, as `client verify` does.
  void repair(List<DamagedFileRange> flaws) throws ClusterException {
    for (long segment :
        flaws.stream()
            .filter(DamagedFileRange::silent)
            .map(DamagedFileRange::segment)
            .distinct()
            .toList()) {
      cluster.await(onLoop(() -> client.rewrite(segment)));
    }
  }

  ClusterFileHealth health(long id) throws ClusterException {
    return cluster.call(new ClusterFileRequest.GetHealth(id));
  }

  ClusterStatus status() throws ClusterException {
    return cluster.call(new ClusterAdminRequest.GetStatus(false));
  }

  FileSegment segment(long id) {
    var files = cluster.state().files();
    return files
        .segment(
            cluster.state().namespace().usage(id - 1, 1).getFirst().bytesBySegment().firstKey())
        .orElseThrow();
  }

  Stripe stripe(long id) {
    var stripe = segment(id).stripe();
    assertThat(stripe).as("the stripe of file %d", id).isNotNull();
    return stripe;
  }

  long pid(long id, int fragment) {
    return stripe(id).fragments().get(fragment).pid();
  }

  String holder(long id, int fragment) {
    return stripe(id).fragments().get(fragment).current().getFirst().node();
  }

  /// Kills a datanode, and throws its disk away.
  void destroy(String node) {
    cluster.kill(node);
    cluster.replaceDisk(node, 0);
  }

  long storedBytes() {
    return cluster.names(PeerIdentity.Role.DATANODE).stream()
        .filter(cluster::isAlive)
        .flatMap(node -> cluster.stores(node).stream())
        .mapToLong(MemoryExtentStore::usedBytes)
        .sum();
  }

  /// Until every file is coded, and the datanodes that live hold each fragment once, undamaged, and
  /// nothing else.
  void awaitStable() {
    cluster.runUntil("all files are erasure-coded and healthy", this::isSettled);
    assertThat(cluster.state().invariantViolations()).isEmpty();
  }

  private boolean isSettled() {
    long blocks = 0;
    for (var segment : uploaded.keySet().stream().map(this::segment).distinct().toList()) {
      var stripe = segment.stripe();
      if (stripe == null) {
        return false;
      }
      for (var fragment : stripe.fragments()) {
        if (fragment.current().size() != 1
            || !holds(fragment.current().getFirst().node(), fragment.pid())) {
          return false;
        }
        blocks += stripe.blocksOf(fragment.index());
      }
    }
    return storedBytes() == blocks * GEOMETRY.blockBytes()
        && cluster.state().extentsToRepair(1).isEmpty();
  }

  private boolean holds(String node, long pid) {
    var store = cluster.stores(node).getFirst();
    return cluster.isAlive(node) && store.holds(pid) && store.damagedBlocks(pid).isEmpty();
  }

  private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> work) {
    var result = new CompletableFuture<T>();
    loop.execute(
        () -> loop.onComplete(work.get(), result::complete, result::completeExceptionally));
    return result;
  }
}
