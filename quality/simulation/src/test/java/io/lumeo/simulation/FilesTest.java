package io.lumeo.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.files.FileSpanData;
import io.lumeo.cluster.files.PendingUpload;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests files in a simulated cluster, with random runs and scenarios that those rarely reach.
class FilesTest {
  private static final String ONE = "gateway-1";
  private static final String OTHER = "gateway-2";
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(16, 16);
  private static final int SPAN = FileSpan.maxBytes(GEOMETRY);

  private final Random random = new Random(1);
  private final SimulatedCluster cluster =
      new SimulatedCluster(random, new SimulatedCluster.Shape(GEOMETRY, 3, 4, 2, 1, 1 << 16));
  private final SimulatedFileClients clients = new SimulatedFileClients(cluster);

  /// `-Dseeds=N` runs more. `-Dseed=N` runs one, and leaves its trace in `target`.
  @Test
  @Slow
  void garbageCollectionRemovesExactlyTheUnreferencedData() throws IOException {
    var one = Long.getLong("seed");
    if (one != null) {
      var trace = new SimulationTrace(true);
      try {
        var _ = new FileSimulation(one, trace).run();
      } finally {
        Files.write(Path.of("target", "files-%d.txt".formatted(one)), trace.lines());
      }
      return;
    }
    var endings = new ArrayList<FileSimulation.Outcome>();
    int count = Integer.getInteger("seeds", TestRepetitions.of(12, 600));
    for (long seed = 1; seed <= count; seed++) {
      try {
        endings.add(new FileSimulation(seed, new SimulationTrace(false)).run());
      } catch (AssertionError | RuntimeException | ClusterException e) {
        throw new AssertionError("-Dseed=%d: %s".formatted(seed, VolumeSimulation.reason(e)), e);
      }
    }
    assertThat(endings).anyMatch(ending -> ending.stored() > 0);
    if (count > 1) {
      expectEveryKindOfEvent(endings);
    }
  }

  /// Guards against idle runs. A single history need not have every kind.
  private static void expectEveryKindOfEvent(List<FileSimulation.Outcome> endings) {
    int count = endings.size();
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::stored).sum())
        .isGreaterThan(10 * count);
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::read).sum())
        .isGreaterThan(5 * count);
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::moved).sum()).isGreaterThan(count);
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::dropped).sum())
        .isGreaterThan(count);
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::expired).sum())
        .isGreaterThan(count);
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::coded).sum()).isGreaterThan(count);
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::droppedCoded).sum()).isPositive();
    assertThat(endings.stream().mapToInt(FileSimulation.Outcome::storedMixed).sum()).isPositive();
    assertThat(endings.stream().filter(FileSimulation.Outcome::destroyed))
        .hasSizeLessThan(count / 4);
  }

  @Test
  void writersThatComeAndGoShareOneSegment() throws ClusterException {
    for (int number = 0; number < 10; number++) {
      var gateway = number % 2 == 0 ? ONE : OTHER;
      put(gateway, "f" + number, 7);
      cluster.await(clients.on(gateway, AsyncFileClient::release));
    }

    assertThat(totals())
        .extracting("segments", "liveBytes", "garbageBytes")
        .containsExactly(1L, 70L, 0L);
  }

  @Test
  void aSlowUploadOutlivesLeadersAndCollectionsButNotItsWriter() throws ClusterException {
    var bytes = bytes(SPAN);
    var slow = draftOf(ONE, bytes);
    draftOf(OTHER, bytes(SPAN));

    cluster.kill(OTHER);
    cluster.log.depose();
    cluster.run(Duration.ofMinutes(3));

    assertThat(totals()).extracting("uploads", "segments").containsExactly(1L, 1L);
    var none =
        FileSpanData.of(
            Payload.copyOf(MemorySegment.ofArray(new byte[0])), cluster.shape.geometry());
    cluster.await(
        clients.on(
            ONE,
            _ ->
                slow.finish(
                    none,
                    RedundancyPolicy.DEFAULT,
                    "",
                    it ->
                        new ClusterFileChange.Put(
                            "slow", it, new TreeMap<>(), FilePrecondition.NONE))));
    assertThat(cluster.await(clients.read(ONE, head("slow")))).isEqualTo(bytes);
  }

  @Test
  void aCommitThatComesAfterItsSegmentWasTakenOverIsWrittenAgain() throws ClusterException {
    put(ONE, "first", 5);
    var released = new CompletableFuture<Ack>();
    cluster.intercept((from, _, request, service) -> {
      if (!from.id().equals(ONE) || released.isDone()) {
        return service.handle(from, request);
      }
      return switch (request) {
        case ClusterFileRequest.ApplyChange _ ->
            released.thenCompose(_ -> service.handle(from, request));
        case MasterRequest<?> _ -> new CompletableFuture<Ack>();
        default -> service.handle(from, request);
      };
    });
    var bytes = bytes(9);
    var late = clients.put(ONE, "late", bytes);
    cluster.runUntil(
        "the segment is free", () -> !cluster.state().files().unsealedSegments().getFirst().busy());

    var other = put(OTHER, "other", 3);
    cluster.await(clients.on(OTHER, AsyncFileClient::release));
    assertThat(totals().segments()).isOne();
    released.complete(Ack.OK);

    cluster.await(late);
    assertThat(cluster.await(clients.read(OTHER, head("late")))).isEqualTo(bytes);
    assertThat(cluster.await(clients.read(ONE, head("other")))).isEqualTo(other);
  }

  @Test
  void aSpanIsWrittenWhileTheOneBeforeItWaitsButIsCommittedAfterIt() throws ClusterException {
    var released = new CompletableFuture<Ack>();
    var asked = new TreeSet<Integer>();
    var writtenUpTo = new AtomicLong();
    cluster.intercept((from, _, request, service) -> {
      if (request instanceof DatanodeRequest.Write write) {
        writtenUpTo.accumulateAndGet(write.offset() + write.data().byteSize(), Math::max);
      }
      if (request
          instanceof ClusterFileRequest.ApplyChange(_, ClusterFileChange.AppendSpan append)) {
        asked.add(append.index());
        return released.thenCompose(_ -> service.handle(from, request));
      }
      return service.handle(from, request);
    });
    var bytes = bytes(3 * SPAN + 1);
    var stored = clients.put(ONE, "large", bytes);
    cluster.runUntil("the second span is written", () -> writtenUpTo.get() == 2L * SPAN);
    cluster.run(Duration.ofSeconds(1));
    assertThat(asked).containsExactly(0);

    released.complete(Ack.OK);
    cluster.await(stored);
    assertThat(cluster.await(clients.read(OTHER, head("large")))).isEqualTo(bytes);
  }

  @Test
  void aReaderFollowsASpanThatCompactionHasMoved() throws ClusterException {
    var bytes = put(ONE, "kept", 40);
    put(ONE, "junk", 100);
    long id = head("kept").id();
    long segment = segmentOf(id).id();
    var reader = cluster.await(clients.on(OTHER, client -> completedFuture(client.reader(id))));
    cluster.await(clients.on(OTHER, _ -> reader.read(0, 1)));
    long pid = segmentOf(id).slot().pid();

    cluster.call(
        new ClusterFileRequest.ApplyChange(1, new ClusterFileChange.Purge(head("junk").id())));
    cluster.runUntil("the segment is gone", () -> cluster.state().extent(pid).isEmpty());
    cluster.run(Duration.ofSeconds(30));

    assertThat(segmentOf(id).id()).isNotEqualTo(segment);
    var again = cluster.await(clients.on(OTHER, _ -> reader.read(0, 40)));
    assertThat(SimulatedFileClients.join(again)).isEqualTo(bytes);
    assertThat(totals().garbageBytes()).isZero();
  }

  @Test
  void dataIsVerifiedAgainstTheUploadChecksum() throws ClusterException {
    var bytes = put(ONE, "f", 10);
    var file = head("f");
    var replicas =
        segmentOf(file.id()).slot().current().stream().map(ReplicaLocation::node).toList();
    var lying = new HashSet<>(replicas.subList(0, 2));
    cluster.intercept((from, to, request, service) ->
        request instanceof DatanodeRequest.Read && lying.contains(to)
            ? completedFuture(new DatanodeRequest.DataReply(MemorySegment.ofArray(new byte[10])))
            : service.handle(from, request));

    assertThat(cluster.await(clients.read(OTHER, file))).isEqualTo(bytes);
    var flaws = cluster.await(clients.on(OTHER, it -> it.reader(file.id()).check(0, 10)));
    assertThat(flaws)
        .allMatch(DamagedFileRange::damaged)
        .extracting(DamagedFileRange::node)
        .containsExactlyInAnyOrderElementsOf(lying);
    lying.addAll(replicas);
    assertThatThrownBy(() -> cluster.await(clients.read(OTHER, file)))
        .hasMessageContaining("data does not match the upload checksum");
  }

  @Test
  void fileWithAllReplicasLostReportsTheirLocations() throws ClusterException {
    put(ONE, "f", 10);
    var replicas =
        segmentOf(head("f").id()).slot().current().stream().map(ReplicaLocation::node).toList();
    replicas.forEach(cluster::kill);

    assertThatThrownBy(() -> cluster.await(clients.read(OTHER, head("f"))))
        .hasMessageContainingAll(replicas.toArray(String[]::new));
  }

  @Test
  void aLostSegmentIsNotWrittenAgain() throws ClusterException {
    put(ONE, "lost", 10);
    cluster.await(clients.on(ONE, AsyncFileClient::release));
    destroyReplicas(segmentOf(head("lost").id()));
    cluster.run(Duration.ofSeconds(20));
    long start = cluster.clock.nanos();

    var bytes = put(OTHER, "next", 10);

    assertThat(Duration.ofNanos(cluster.clock.nanos() - start)).isLessThan(Duration.ofSeconds(1));
    assertThat(cluster.await(clients.read(ONE, head("next")))).isEqualTo(bytes);
  }

  @Test
  void aSegmentThatWasLostWhileOpenGoesWithItsFilesAndHoldsUpNoBackup() throws ClusterException {
    put(ONE, "lost", 10);
    var segment = segmentOf(head("lost").id());
    cluster.kill(ONE);
    destroyReplicas(segment);
    cluster.runUntil(
        "it is lost",
        () ->
            cluster.state().extent(segment.slot().pid()).orElseThrow().phase()
                == ExtentMetadata.Phase.LOST);

    cluster.call(
        new ClusterFileRequest.ApplyChange(1, new ClusterFileChange.Purge(head("lost").id())));
    cluster.call(new ClusterFileRequest.Collect());

    assertThat(totals().segments()).isZero();
    cluster.call(new ClusterAdminRequest.Backup("weekly", true, 0));
  }

  @Test
  void aWriterReleasesALostSegment() throws ClusterException {
    put(ONE, "lost", 10);
    var segment = segmentOf(head("lost").id());
    destroyReplicas(segment);

    var bytes = put(ONE, "next", 10);
    cluster.await(clients.on(ONE, AsyncFileClient::release));

    assertThat(cluster.state().lease(FileSegment.volume(segment.id()))).isEmpty();
    assertThat(cluster.await(clients.read(OTHER, head("next")))).isEqualTo(bytes);
  }

  private void destroyReplicas(FileSegment segment) {
    var nodes = segment.slot().current().stream().map(ReplicaLocation::node).toList();
    nodes.forEach(cluster::kill);
    nodes.forEach(node -> cluster.replaceDisk(node, 0));
    nodes.forEach(cluster::start);
  }

  private PendingUpload draftOf(String gateway, byte[] bytes) throws ClusterException {
    return cluster.await(
        clients.on(
            gateway,
            client -> {
              var draft = client.newUpload("");
              var span =
                  FileSpanData.of(
                      Payload.copyOf(MemorySegment.ofArray(bytes)), cluster.shape.geometry());
              return draft.append(span, RedundancyPolicy.DEFAULT).thenApply(_ -> draft);
            }));
  }

  private byte[] put(String gateway, String path, int sizeBytes) throws ClusterException {
    var bytes = bytes(sizeBytes);
    cluster.await(clients.put(gateway, path, bytes));
    return bytes;
  }

  private byte[] bytes(int sizeBytes) {
    var bytes = new byte[sizeBytes];
    random.nextBytes(bytes);
    return bytes;
  }

  private FileVersion head(String path) {
    return cluster.state().namespace().head(path).orElseThrow();
  }

  private FileSegment segmentOf(long version) throws ClusterException {
    return cluster
        .state()
        .namespace()
        .locate(version, 0)
        .flatMap(cluster.state().files()::withSegments)
        .orElseThrow()
        .segments()
        .getFirst();
  }

  private ClusterFileStats totals() {
    return cluster.state().files().totals();
  }
}
