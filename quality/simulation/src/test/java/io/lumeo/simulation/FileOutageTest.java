package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.SimulatedEventLoop;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// The file client of a mount waits through every outage, but not for a refusal.
class FileOutageTest {
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(2048, 32);
  private static final int SPAN = FileSpan.maxBytes(GEOMETRY);
  private static final String CLIENT = "client";

  private enum Outage {
    ALL_NODES_DIE,
    MASTERS_DIE,
    DATANODES_DIE,
    ONE_DATANODE_IS_LEFT,
    CLIENT_IS_CUT_OFF,
    CLIENT_IS_CUT_OFF_FROM_DATANODES
  }

  private final List<String> warnings = new ArrayList<>();
  private Random random;
  private SimulatedCluster cluster;
  private SimulatedEventLoop loop;
  private ClusterFileStore files;
  private int outages;

  @SeededTest(seeds = 3, nightly = 60)
  void everyCallContinuesAndIsAppliedOnce(Random seeded) throws IOException {
    start(seeded, RedundancyPolicy.DEFAULT);
    for (var outage : Outage.values()) {
      var path = outage.name();
      var bytes = bytes(random.nextInt(5 * SPAN, 8 * SPAN));
      var body =
          new ByteArrayInputStream(bytes) {
            private boolean isInterrupted;

            @Override
            public synchronized int read(byte[] target, int offset, int length) {
              if (pos >= 3 * SPAN && !isInterrupted) {
                isInterrupted = true;
                schedule(outage);
              }
              return super.read(target, offset, length);
            }
          };
      var file = files.put(path, body, 0, Map.of(), new FilePrecondition.Absent());
      awaitRecovery();
      schedule(outage);
      assertThat(read(file)).isEqualTo(bytes);
      awaitRecovery();
      schedule(outage);
      files.copy(file.id(), path + ".copy", null, new FilePrecondition.Absent());
      files.delete(path, new FilePrecondition.HasEtag(file.etag()));
      awaitRecovery();
      assertThat(files.list(FileListingQuery.of(FileListingQuery.Scope.CURRENT, path, "")).files())
          .extracting(FileVersion::path)
          .containsExactly(path + ".copy");
    }
    assertThat(warnings).isNotEmpty().allMatch(it -> it.startsWith("waiting for the cluster: "));
    assertThat(cluster.state().invariantViolations()).isEmpty();
  }

  @SeededTest(seeds = 1, nightly = 10)
  void readWaitsForFragmentsOnlyIfTheyCanReturn(Random seeded) throws IOException {
    start(
        seeded,
        new RedundancyPolicy(3, new RedundancyPolicy.ErasureCoding(2, 1, Duration.ZERO, 0)));
    var bytes = bytes(2 * SPAN);
    var file = files.put("file", new ByteArrayInputStream(bytes));
    cluster.run(Duration.ofSeconds(20));
    cluster.call(new ClusterFileRequest.SealForEncoding());
    cluster.run(Duration.ofMinutes(1));
    assertThat(cluster.call(new ClusterFileRequest.LocateSpans(file.id(), 0)).segments())
        .allMatch(it -> it.stripe() != null);

    begin(Outage.ONE_DATANODE_IS_LEFT);
    assertThat(read(file)).isEqualTo(bytes);

    refuse(DatanodeRequest.Read.class, Code.NOT_FOUND);
    assertFails(() -> read(file), Code.FAILED);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void refusalsAndDamageRemainErrors(Random seeded) throws IOException {
    start(seeded, RedundancyPolicy.DEFAULT);
    var file = files.put("file", new ByteArrayInputStream(bytes(100)));
    cluster.run(Duration.ofSeconds(20));
    ThrowingCallable put = () -> files.put("other", new ByteArrayInputStream(bytes(100)));

    refuse(ClusterFileRequest.AllocateSegment.class, Code.NO_SPACE);
    assertFails(put, Code.NO_SPACE);
    refuse(ClusterFileRequest.AllocateSegment.class, Code.DENIED);
    assertFails(put, Code.FAILED);
    refuse(ClusterFileRequest.Head.class, Code.DENIED);
    assertFails(() -> files.head("file"), Code.DENIED);
    refuse(DatanodeRequest.Read.class, Code.DAMAGED);
    assertFails(() -> read(file), Code.DAMAGED);
    refuse(DatanodeRequest.Read.class, Code.NOT_FOUND);
    assertFails(() -> read(file), Code.FAILED);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void stoppingFailsCallsOnlyInAnOutage(Random seeded) throws IOException {
    start(seeded, RedundancyPolicy.DEFAULT);
    files.stopWaiting();
    var file = files.put("file", new ByteArrayInputStream(bytes(3 * SPAN)));
    cluster.run(Duration.ofMinutes(1));
    assertThat(files.head("file")).contains(file);

    begin(Outage.DATANODES_DIE);
    long begun = cluster.clock.nanos();
    assertFails(() -> read(file), Code.UNREACHABLE);
    assertFails(() -> read(file), Code.UNREACHABLE);
    assertThat(Duration.ofNanos(cluster.clock.nanos() - begun)).isLessThan(Duration.ofSeconds(15));
  }

  private void start(Random seeded, RedundancyPolicy redundancy) throws IOException {
    random = seeded;
    cluster =
        new SimulatedCluster(
            random,
            new SimulatedCluster.Shape(GEOMETRY, 3, 3, 0, 1, 1000 * GEOMETRY.extentBytes()));
    loop = new SimulatedEventLoop(cluster.clock, random);
    var network = cluster.network.from(CLIENT, new PeerIdentity(Role.ADMIN, CLIENT), loop);
    var settings =
        new Gateway.Settings(
            CLIENT, "", "", "", cluster.names(Role.MASTER), GEOMETRY, cluster.timings);
    var gateway = new Gateway(loop, network, settings);
    gateway.start();
    files =
        ClusterFileStore.drivenBy(
            new AsyncFileClient(loop, network, gateway, settings),
            call -> assertThat(cluster.runUntil(call::isDone, Duration.ofMinutes(10))).isTrue());
    files.waitThroughOutages(warnings::add);
    files.setRule(new DirectoryStorageRule("", Duration.ZERO, Duration.ZERO, redundancy));
  }

  /// Begins an outage at any point of the next calls.
  private void schedule(Outage outage) {
    outages++;
    loop.schedule(
        Duration.ofNanos(random.nextLong(1L << random.nextInt(16, 24))),
        () -> {
          outages--;
          begin(outage);
        });
  }

  /// An outage lasts longer than any timeout of a client that does not wait.
  private void begin(Outage outage) {
    var datanodes = cluster.names(Role.DATANODE);
    var victims =
        switch (outage) {
          case ALL_NODES_DIE, CLIENT_IS_CUT_OFF -> cluster.names();
          case MASTERS_DIE -> cluster.names(Role.MASTER);
          case DATANODES_DIE, CLIENT_IS_CUT_OFF_FROM_DATANODES -> datanodes;
          case ONE_DATANODE_IS_LEFT -> datanodes.subList(1, datanodes.size());
        };
    if (outage == Outage.CLIENT_IS_CUT_OFF || outage == Outage.CLIENT_IS_CUT_OFF_FROM_DATANODES) {
      cluster.partition(List.of(CLIENT), victims);
    } else {
      victims.forEach(cluster::kill);
    }
    outages++;
    loop.schedule(
        Duration.ofSeconds(random.nextInt(130, 200)),
        () -> {
          outages--;
          cluster.network.heal();
          victims.stream().filter(it -> !cluster.isAlive(it)).forEach(cluster::start);
        });
  }

  private void awaitRecovery() {
    assertThat(cluster.runUntil(() -> outages == 0, Duration.ofMinutes(10))).isTrue();
  }

  private void refuse(Class<?> kind, Code code) {
    cluster.intercept((from, _, request, service) ->
        kind.isInstance(request) && from.id().equals(CLIENT)
            ? ClusterException.failure(code, "refused")
            : service.handle(from, request));
  }

  private static void assertFails(ThrowingCallable call, Code code) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(ClusterException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private byte[] read(FileVersion file) throws IOException {
    try (var in = files.read(file, 0, file.sizeBytes())) {
      return in.readAllBytes();
    }
  }

  private byte[] bytes(int count) {
    var bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
