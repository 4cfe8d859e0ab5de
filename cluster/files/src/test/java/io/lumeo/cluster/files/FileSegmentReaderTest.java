package io.lumeo.cluster.files;

import static io.lumeo.testing.ScriptedNetwork.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.ScriptedNetwork;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FileSegmentReaderTest {
  private static final MemorySegment GOOD = MemorySegment.ofArray(new byte[] {1, 2});
  private static final MemorySegment CORRUPT = MemorySegment.ofArray(new byte[] {1, 3});
  private static final List<ReplicaLocation> REPLICAS =
      List.of(
          new ReplicaLocation("a", "a", "host-a", false),
          new ReplicaLocation("b", "b", "host-b", false));

  private final SimulatedClock clock = new SimulatedClock();
  private final SimulatedEventLoop loop = new SimulatedEventLoop(clock, new Random(1));
  private final ScriptedNetwork network = new ScriptedNetwork();
  private final FileSegmentReader reader =
      new FileSegmentReader(
          new FileClientContext(
              loop,
              network,
              new MasterClient(loop, network, List.of("master")),
              "host-a",
              ExtentGeometry.STANDARD,
              ClusterTimeouts.STANDARD,
              new OutagePolicy(loop)));
  private final FileSegment segment =
      new FileSegment(
          1, 2, new RedundancyPolicy(2, null), new ExtentMapEntry(0, 1, 1, false, REPLICAS), null);
  private final ChecksummedFileChunk chunk =
      new ChecksummedFileChunk(0, segment, 0, 2, FileSpanData.checksum(GOOD));

  @Test
  void aChecksumMismatchFallsBackToTheNextReplica() {
    var read = reader.read(chunk);
    answer(CORRUPT);
    answer(GOOD);
    assertThat(read.resultNow().segment()).isSameAs(GOOD);
  }

  @Test
  void corruptDataIsNeverReturned() {
    var read = reader.read(chunk);
    answer(CORRUPT);
    answer(CORRUPT);
    assertThat(errorOf(read)).isEqualTo(Code.DAMAGED);
  }

  @Test
  void unreachableReplicaIsNotCountedAsDamagedAndIsTriedLast() {
    var read = reader.read(chunk);
    assertThat(network.pending()).containsExactly("a");
    network.next().fail(Code.UNREACHABLE);
    answer(CORRUPT);
    assertThat(errorOf(read)).isEqualTo(Code.FAILED);
    assertThat(reader.read(chunk)).isNotDone();
    assertThat(network.pending()).containsExactly("b");
  }

  @Test
  void aCheckNamesTheCorruptReplica() {
    var check = reader.check(chunk);
    answer(GOOD);
    answer(CORRUPT);
    assertThat(check.resultNow())
        .allMatch(DamagedFileRange::silent)
        .extracting(DamagedFileRange::node)
        .containsExactly("b");
  }

  @Test
  void aLargeChunkIsVerifiedOffTheLoop() {
    var bytes = MemorySegment.ofArray(new byte[1 << 20]);
    var read =
        reader.read(new ChecksummedFileChunk(0, segment, 0, 1 << 20, FileSpanData.checksum(bytes)));
    answer(MemorySegment.ofArray(new byte[1 << 20]).fill((byte) 1));
    assertThat(network.pending()).as("the mismatch is not known yet").isEmpty();
    clock.advance(Duration.ofSeconds(1));
    answer(bytes);
    assertThat(read).isNotDone();
    clock.advance(Duration.ofSeconds(1));
    assertThat(read.resultNow().segment()).as("it is not copied").isSameAs(bytes);
  }

  @Test
  void aVolumesSmallRequestsDoNotQueueBehindALargeChunk() {
    assertThat(reader.read(chunk)).isNotDone();
    assertThat(network.next().bulk()).isFalse();
    assertThat(reader.read(ChecksummedFileChunk.unverified(segment, 0, 1 << 20))).isNotDone();
    assertThat(network.next().bulk()).isTrue();
  }

  private void answer(MemorySegment bytes) {
    network.next().answer(new DatanodeRequest.DataReply(bytes));
  }
}
