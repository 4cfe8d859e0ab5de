package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// One history of files, from a seed: uploads, copies, deletions, expiry, compaction and coding
/// under the faults of the [ClusterFaultInjector]. Those of even seeds begin with an
/// [SimulatedUpgrade].
///
/// Garbage collection never takes what is referred to: after every step and every collection the
/// [ClusterInvariantChecker] finds each replica and fragment of each version on its disk, a read
/// gives the uploaded bytes unless its version has gone, and when the faults end all files and
/// parts can be read. And it takes all else: in the end no byte is left.
final class FileSimulation {
  private static final int STEPS = 120;
  private static final ExtentGeometry TINY = new ExtentGeometry(16, 16);
  private static final String KEPT = "kept/";

  /// Statistics that show that a run was not idle.
  ///
  /// @param coded the segments encoded during faults
  /// @param droppedCoded the stripes collected during faults
  /// @param storedMixed the files stored while versions were mixed
  record Outcome(
      int stored,
      int read,
      int moved,
      int dropped,
      int expired,
      int coded,
      int droppedCoded,
      int storedMixed,
      boolean destroyed) {}

  private final Random random;
  private final SimulationTrace trace;
  private final SimulatedCluster cluster;
  private final SimulatedFileClients clients;
  private final AllowedFailures allowedFailures;
  private final ClusterInvariantChecker inspector;
  private final ClusterFaultInjector faultInjector;
  private final SimulatedUpgrade upgrade;
  private final DirectoryStorageRule rule;

  /// The volumes of the segments that have become stripes.
  private final Set<String> coded = new HashSet<>();

  /// The ETags of acknowledged files that are never deleted.
  private final Map<String, String> promised = new TreeMap<>();

  private final List<BooleanSupplier> underWay = new ArrayList<>();
  private int names;
  private int stored;
  private int read;
  private int moved;
  private int dropped;
  private int expired;
  private int droppedCoded;
  private int storedMixed;

  FileSimulation(long seed, SimulationTrace trace) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.trace = trace;
    int datanodes = random.nextInt(4, 7);
    var shape = new SimulatedCluster.Shape(TINY, 3, datanodes, 2, 1, 400 * TINY.extentBytes());
    cluster = new SimulatedCluster(random, shape);
    trace.follow(cluster.clock);
    rule = anyRule(datanodes);
    trace.add(() -> shape + " " + rule);
    clients = new SimulatedFileClients(cluster, rule.redundancy());
    allowedFailures = new AllowedFailures(cluster);
    inspector = new ClusterInvariantChecker(cluster, allowedFailures);
    var ofVolumes =
        new SimulatedVolumeClients(
            cluster, random, trace, new VolumeModelRegistry(), allowedFailures, inspector);
    faultInjector = new ClusterFaultInjector(cluster, random, trace, allowedFailures, ofVolumes);
    upgrade = new SimulatedUpgrade(cluster, random, trace, faultInjector);
    if (seed % 4 == 2) {
      upgrade.beginWithMasters();
    } else if (seed % 2 == 0) {
      upgrade.begin();
    }
    cluster.intercept((from, to, request, own) -> {
      var service = upgrade.of(to, own);
      faultInjector.onRequest(from, to, request, service);
      var reply = service.handle(from, request);
      trace.message(from, to, request, reply);
      return reply;
    });
    cluster.observe(this::applied);
  }

  /// The promise that the history of a seed finds broken, if any.
  static Optional<String> verdict(long seed) {
    try {
      var _ = new FileSimulation(seed, new SimulationTrace(false)).run();
      return Optional.empty();
    } catch (AssertionError | RuntimeException | IOException e) {
      return Optional.of(VolumeSimulation.reason(e));
    }
  }

  Outcome run() throws IOException {
    int faultShare = 2 + random.nextInt(8);
    int steps = upgrade.hasNodesLeft() ? 3 * STEPS / 2 : STEPS;
    for (int step = 0; step < steps; step++) {
      if (random.nextInt(100) < faultShare) {
        faultInjector.injectFault();
      } else if (upgrade.hasNodesLeft() && random.nextInt(hasRule() ? 20 : 5) == 0) {
        upgrade.next();
      } else if (!hasRule()) {
        // Refused until the last master is upgraded.
        var _ =
            cluster.send(
                new ClusterFileRequest.ApplyChange(step + 1, new ClusterFileChange.SetRule(rule)));
      } else {
        step("gateway-" + (1 + random.nextInt(2)));
      }
      int mostMillis = List.of(1, 1, 20, 20, 20, 200, 200, 2000).get(random.nextInt(8));
      cluster.run(Duration.ofNanos(1000L * random.nextInt(1000 * mostMillis)));
      inspector.check();
    }
    int codedUnderFaults = coded.size();
    int droppedUnderFaults = droppedCoded;
    upgrade.awaitRestarts();
    faultInjector.stop();
    upgrade.finish();
    assertThat(
            cluster.runUntil(
                () -> underWay.stream().noneMatch(BooleanSupplier::getAsBoolean),
                Duration.ofMinutes(10)))
        .as("all requests are answered")
        .isTrue();
    boolean destroyed = inspector.isDataDestroyed();
    if (!destroyed) {
      awaitCoded();
      readEverything();
      deleteEverything();
    }
    return new Outcome(
        stored,
        read,
        moved,
        dropped,
        expired,
        codedUnderFaults,
        droppedUnderFaults,
        storedMixed,
        destroyed);
  }

  /// Mostly a coded one, with two fragments of parity, and often one that leaves small files alone.
  private DirectoryStorageRule anyRule(int datanodes) {
    var brief = Duration.ofSeconds(random.nextInt(3));
    var coding =
        new RedundancyPolicy.ErasureCoding(
            random.nextInt(2, datanodes - 1),
            2,
            Duration.ofSeconds(random.nextInt(2)),
            10L * random.nextInt(3));
    return new DirectoryStorageRule(
        "", brief, brief, new RedundancyPolicy(3, random.nextInt(4) == 0 ? null : coding));
  }

  private boolean hasRule() {
    return cluster.state().files().rules().contains(rule);
  }

  private void step(String gateway) {
    int dice = random.nextInt(100);
    var versions = versions();
    var any = versions.isEmpty() ? null : versions.get(random.nextInt(versions.size()));
    if (dice < 10) {
      var path = KEPT + ++names;
      var bytes = bytes();
      watch(
          gateway,
          clients.put(gateway, path, bytes),
          _ -> promised.put(path, SimulatedFileClients.etag(bytes)));
    } else if (dice < 45 || any == null) {
      watch(
          gateway,
          clients.put(gateway, anyPath(), bytes()),
          _ -> {
            stored++;
            storedMixed += upgrade.hasNodesLeft() ? 1 : 0;
          });
    } else if (dice < 65) {
      read(gateway, any);
    } else if (dice < 72) {
      send(gateway, new ClusterFileChange.Copy(any.id(), anyPath(), null, FilePrecondition.NONE));
    } else if (dice < 82) {
      send(gateway, new ClusterFileChange.Delete(anyPath(), FilePrecondition.NONE));
    } else if (dice < 85) {
      send(gateway, new ClusterFileChange.Restore(anyPath()));
    } else if (dice < 92) {
      uploadInParts(gateway);
    } else {
      watch(gateway, clients.on(gateway, AsyncFileClient::release), _ -> {});
      watch(gateway, clients.on(gateway, it -> it.call(new ClusterFileRequest.Collect())), _ -> {});
      cluster.clock.schedule(
          Duration.ofMillis(random.nextInt(50)),
          () -> {
            var _ = cluster.send(new ClusterFileRequest.SealForEncoding());
          });
    }
  }

  /// The masters may forget a version at any time, and only then may it be gone.
  private void read(String gateway, FileVersion file) {
    var reading =
        clients
            .read(gateway, file)
            .whenComplete((_, thrown) -> {
              if (thrown != null && ClusterException.of(thrown).code() == Code.NOT_FOUND) {
                assertThat(cluster.state().namespace().version(file.id())).isEmpty();
              }
            });
    watch(
        gateway,
        reading,
        bytes -> {
          assertThat(SimulatedFileClients.etag(bytes)).isEqualTo(file.etag());
          read++;
        });
  }

  private void uploadInParts(String gateway) {
    var uploads = uploads();
    if (uploads.isEmpty()) {
      send(gateway, new ClusterFileChange.BeginUpload(anyPath(), new TreeMap<>()));
    } else if (random.nextInt(3) == 0) {
      send(gateway, completion(uploads.getFirst()));
    } else {
      long upload = uploads.getFirst().id();
      int number = 1 + random.nextInt(3);
      watch(
          gateway,
          clients.upload(
              gateway, bytes(), it -> new ClusterFileChange.PutPart(upload, number, it, "")),
          _ -> {});
    }
  }

  private ClusterFileChange completion(MultipartUpload upload) {
    var parts = cluster.state().namespace().parts(upload.id(), 0);
    return new ClusterFileChange.CompleteUpload(
        upload.id(),
        parts.stream().map(MultipartUpload.Part::number).toList(),
        parts.stream().mapToLong(MultipartUpload.Part::id).sum(),
        parts.stream().map(MultipartUpload.Part::etag).collect(Collectors.joining()),
        new TreeMap<>(),
        FilePrecondition.NONE);
  }

  /// The pause outlasts all pending upgrade requests.
  private void awaitCoded() throws ClusterException {
    cluster.run(Duration.ofSeconds(30));
    for (var node : cluster.names(PeerIdentity.Role.DATANODE)) {
      cluster.call(new ClusterAdminRequest.SetMode(node, NodeMode.IN_SERVICE));
    }
    cluster.call(new ClusterFileRequest.SealForEncoding());
    cluster.runUntil(
        "all eligible segments are erasure-coded",
        () -> {
          var stripes = cluster.state().stripes();
          var leader = cluster.log.leader();
          return leader != null
              && stripes.unfinished().isEmpty()
              && stripes.dueSegments(0, 1000, cluster.loop(leader).now()).commands().isEmpty();
        });
    inspector.check();
  }

  private void readEverything() throws ClusterException {
    for (var upload : uploads()) {
      change(completion(upload));
    }
    var files = cluster.state().namespace();
    promised.forEach(
        (path, etag) -> assertThat(files.head(path).map(FileVersion::etag)).contains(etag));
    for (var file : versions()) {
      if (file.latest()) {
        assertThat(SimulatedFileClients.etag(cluster.await(clients.read("gateway-1", file))))
            .isEqualTo(file.etag());
      }
    }
  }

  /// Garbage collection must run automatically.
  private void deleteEverything() throws ClusterException {
    for (var file : versions()) {
      change(new ClusterFileChange.Purge(file.id()));
    }
    assertThat(
            cluster.runUntil(
                () -> cluster.state().extentCount() == 0 && usedBytes() == 0,
                Duration.ofMinutes(5)))
        .as(() ->
            "all space is reclaimed: %d, %s"
                .formatted(usedBytes(), cluster.state().files().totals()))
        .isTrue();
  }

  private long usedBytes() {
    return cluster.names().stream()
        .flatMap(name -> cluster.stores(name).stream())
        .mapToLong(MemoryExtentStore::usedBytes)
        .sum();
  }

  private void applied(byte[] entry, Object outcome, ClusterState state) {
    var command =
        ClusterMetadataCommandCodec.decode(Arrays.copyOfRange(entry, Long.BYTES, entry.length));
    trace.add(() -> "  commit %s = %s".formatted(command, outcome));
    upgrade.check(command);
    var commands = ((ClusterMetadataCommand.Batch) command).commands();
    var outcomes = ((ClusterMetadataCommandResult.Batch) outcome).outcomes();
    for (int at = 0; at < commands.size(); at++) {
      if (outcomes.get(at) instanceof ClusterMetadataCommandResult.Applied
          && (count(commands.get(at)) || random.nextInt(16) == 0)) {
        inspector.check();
        assertThat(state.invariantViolations()).isEmpty();
      }
    }
  }

  /// Tells whether the command has made extents garbage.
  private boolean count(ClusterMetadataCommand command) {
    if (command instanceof ClusterMetadataCommand.FinishErasureCoding finish) {
      return coded.add(finish.volume());
    }
    expired += command instanceof ClusterMetadataCommand.ExpireDueVersions ? 1 : 0;
    if (!(command instanceof ClusterMetadataCommand.ChangeFiles made)) {
      return false;
    }
    moved += made.change() instanceof ClusterFileChange.MoveSpan ? 1 : 0;

    if (made.change() instanceof ClusterFileChange.DropSegment(var segment)) {
      dropped++;
      droppedCoded += coded.contains(FileSegment.volume(segment)) ? 1 : 0;
      return true;
    }
    return false;
  }

  private void send(String gateway, ClusterFileChange change) {
    watch(gateway, clients.on(gateway, client -> client.change(change)), _ -> {});
  }

  /// Under faults any request may fail, but only a flipped bit excuses damage.
  private <T> void watch(String gateway, CompletableFuture<T> request, Consumer<T> success) {
    var loop = cluster.loop(gateway);
    underWay.add(() -> !request.isDone() && !loop.isDead());
    loop.onComplete(
        request,
        success,
        failure ->
            assertThat(failure.code() != Code.DAMAGED || allowedFailures.isRotten())
                .as("%s", failure)
                .isTrue());
  }

  private void change(ClusterFileChange change) throws ClusterException {
    cluster.call(new ClusterFileRequest.ApplyChange(random.nextLong(1, Long.MAX_VALUE), change));
  }

  private List<FileVersion> versions() {
    var all =
        cluster
            .state()
            .namespace()
            .list(FileListingQuery.of(FileListingQuery.Scope.VERSIONS, "", ""));
    return all.files().stream().filter(file -> !file.deleteMarker()).toList();
  }

  private List<MultipartUpload> uploads() {
    return cluster.state().files().uploads(new ClusterFileRequest.ListUploads("", "", 0, 100));
  }

  private String anyPath() {
    return "f" + random.nextInt(5);
  }

  private byte[] bytes() {
    var bytes = new byte[random.nextInt(random.nextInt(5) == 0 ? 400 : 40)];
    random.nextBytes(bytes);
    return bytes;
  }
}
