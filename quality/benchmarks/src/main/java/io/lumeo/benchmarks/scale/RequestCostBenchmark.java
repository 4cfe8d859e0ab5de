package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.Medians;
import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.master.server.Master;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import io.lumeo.testing.SimulatedNetwork;
import io.lumeo.testing.SimulatedReplicatedLog;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/// Measures a leader's CPU time per request with little and with a hundred times more metadata. The
/// real [Master] runs on a simulated log, because the costs of TLS and Raft do not depend on the
/// metadata and would hide the difference.
final class RequestCostBenchmark {
  private static final int SMALL = 1000;
  private static final int LARGE = 100 * SMALL;
  private static final int FILES_PER_VOLUME = 10;
  private static final int SLOTS = 4;
  private static final int ROUNDS = 41;
  private static final int CONCURRENCY = 50;
  private static final PeerIdentity CLIENT = PeerIdentity.FIRST_ADMIN;

  /// Applies commands but takes no Raft snapshots, which [MetadataSizeBenchmark] measures.
  private record UnsavedStateMachine(MasterStateMachine machine)
      implements ReplicatedLog.StateMachine {
    @Override
    public Object apply(byte[] command) {
      return machine.apply(command);
    }

    @Override
    public void save(OutputStream snapshot) {}

    @Override
    public void load(InputStream snapshot) {}
  }

  private final Random random = new Random(1);
  private final SimulatedClock clock = new SimulatedClock(Instant.now());
  private final int volumes;
  private final Master master;
  private long lastId;

  /// Starts a master with this many volumes, as many snapshots of one of them, and ten times as
  /// many files of 1 MiB.
  private RequestCostBenchmark(int volumes) {
    this.volumes = volumes;
    var metadata = new SyntheticMetadata().addVolumes(volumes, SLOTS).addSnapshots(volumes);
    var machine =
        new MasterStateMachine(metadata.addFiles(FILES_PER_VOLUME * volumes, 1 << 20).state());
    var loop = new SimulatedEventLoop(clock, random);
    var network = new SimulatedNetwork(clock, random);
    var member = new ReplicatedLog.RaftMember("master", "master", "master");
    var log =
        new SimulatedReplicatedLog(clock, random, network, List.of(member))
            .start(member, loop, new UnsavedStateMachine(machine));
    var settings =
        new MasterSettings(
            "cluster",
            ClusterTimeouts.STANDARD,
            () -> ProtocolVersion.CURRENT,
            ClusterMetadataCommandCodec::requiredVersion,
            Long.MAX_VALUE);
    master = new Master(loop, network.from("master", CLIENT, loop), log, machine, settings);
    master.start();
    clock.advance(Duration.ofSeconds(10));
  }

  static List<BenchmarkResult> run() {
    var small = new RequestCostBenchmark(SMALL);
    var large = new RequestCostBenchmark(LARGE);
    var results = new ArrayList<BenchmarkResult>();
    requests()
        .forEach((name, request) -> {
          var smallMicros = new ArrayList<Double>();
          var largeMicros = new ArrayList<Double>();
          for (int round = 0; round < ROUNDS; round++) {
            smallMicros.add(small.cpuMicros(request));
            largeMicros.add(large.cpuMicros(request));
          }
          var measured =
              "%.1f µs, then %.1f µs"
                  .formatted(Medians.median(smallMicros), Medians.median(largeMicros));
          results.add(
              ScaleBenchmark.result(
                  name, measured, Medians.ofRatios(largeMicros, smallMicros), "×"));
        });
    return results;
  }

  private static Map<String, Function<RequestCostBenchmark, ClusterRequest<?>>> requests() {
    var requests = new LinkedHashMap<String, Function<RequestCostBenchmark, ClusterRequest<?>>>();
    requests.put("get a volume", it -> new ClusterAdminRequest.GetVolumes(List.of(it.anyVolume())));
    requests.put(
        "list 100 volumes", it -> new ClusterAdminRequest.ListVolumes(it.anyVolume(), 100, false));
    requests.put(
        "list past the last volume", _ -> new ClusterAdminRequest.ListVolumes("g", 100, false));
    requests.put(
        "create and delete a volume",
        it -> it.addAndDelete(uuid -> SyntheticMetadata.create(uuid, SLOTS)));
    requests.put(
        "create and delete a snapshot", it -> it.addAndDelete(SyntheticMetadata::snapshot));

    requests.put("get the cluster's status", _ -> new ClusterAdminRequest.GetStatus(false));
    requests.put("get the file totals", _ -> new ClusterFileRequest.GetTotals());
    return requests;
  }

  private double cpuMicros(Function<RequestCostBenchmark, ClusterRequest<?>> request) {
    var requests = Stream.generate(() -> request.apply(this)).limit(CONCURRENCY).toList();
    var threads = ManagementFactory.getThreadMXBean();
    long startNanos = threads.getCurrentThreadCpuTime();
    var replies =
        CompletableFuture.allOf(
            requests.stream()
                .map(each -> master.handle(CLIENT, each))
                .toArray(CompletableFuture<?>[]::new));
    while (!replies.isDone()) {
      clock.advance(Duration.ofMillis(1));
    }
    replies.join();
    return (threads.getCurrentThreadCpuTime() - startNanos) / 1e3 / CONCURRENCY;
  }

  private ClusterRequest<?> addAndDelete(Function<String, ClusterVolumeChange> add) {
    var uuid = new UUID(random.nextLong(), ++lastId).toString();
    var changes = List.of(add.apply(uuid), new ClusterVolumeChange.Delete(uuid));
    return new ClusterAdminRequest.Submit(uuid, new ClusterVolumeChange.Batch(changes));
  }

  private String anyVolume() {
    return SyntheticMetadata.volume(random.nextInt(volumes));
  }
}
