package io.lumeo.cluster.erasure;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.testing.ScriptedNetwork;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import io.lumeo.testing.SimulatedNetwork;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A stripe 3+2 of seven blocks. Fragment N is on datanode N, the original on 5 and 6.
class StripeReaderTest {
  private static final int BLOCK = 16;
  private static final int BLOCKS = 7;
  private static final Duration AT_ONCE = Duration.ofMillis(100);

  private final Random random = new Random(1);
  private final SimulatedClock clock = new SimulatedClock();
  private final SimulatedEventLoop loop = new SimulatedEventLoop(clock, random);
  private final SimulatedNetwork network = new SimulatedNetwork(clock, random);
  private final StripeReader reader =
      new StripeReader(
          loop,
          network.from("reader", new PeerIdentity(PeerIdentity.Role.ADMIN, "reader"), loop),
          new ExtentGeometry(BLOCK, 8),
          ClusterTimeouts.STANDARD);

  private final byte[] content = new byte[BLOCKS * BLOCK];
  private final byte[][] disks = new byte[7][3 * BLOCK];
  private final Map<Integer, CompletableFuture<DatanodeRequest.DataReply>> faults = new HashMap<>();
  private final List<Integer> asked = new ArrayList<>();
  private final List<ExtentMapEntry> fragments =
      IntStream.range(0, 5).mapToObj(n -> slot(n, n)).toList();
  private final Stripe unfinished = new Stripe(3, BLOCKS, fragments, slot(5, 5, 6));
  private final Stripe stripe = new Stripe(3, BLOCKS, fragments, null);

  @BeforeEach
  void code() {
    random.nextBytes(content);
    disks[5] = content;
    disks[6] = content;
    for (int node = 0; node < disks.length; node++) {
      int number = node;
      network.listen("n" + node, loop, (_, read) -> answer(number, (DatanodeRequest.Read) read));
    }
    fail(5, Code.DAMAGED);
    for (int fragment = 0; fragment < 5; fragment++) {
      for (int row = 0; row < 3; row++) {
        MemorySegment.ofArray(disks[fragment])
            .asSlice((long) row * BLOCK)
            .copyFrom(
                after(AT_ONCE, reader.compute(unfinished, fragment, row)).resultNow().segment());
      }
    }
    asked.clear();
  }

  @Test
  void aHealthyStripeIsReadFromItsDataFragmentsAlone() {
    assertThat(read(BLOCK + 5, BLOCK, AT_ONCE)).isEqualTo(Arrays.copyOfRange(content, 21, 37));
    assertThat(asked).containsExactlyInAnyOrder(1, 2);
  }

  @Test
  void anyTwoFragmentsMayFailAndNoThree() {
    for (int failing = 0; failing < 1 << 5; failing++) {
      faults.clear();
      for (int node = 0; node < 5; node++) {
        if ((failing >> node & 1) != 0) {
          fail(node, Code.DAMAGED);
        }
      }
      if (faults.size() <= 2) {
        assertThat(read(3, 100, AT_ONCE)).isEqualTo(Arrays.copyOfRange(content, 3, 103));
      } else {
        assertThat(failure(reader.read(stripe, 3, 100))).isEqualTo(Code.DAMAGED);
      }
    }
  }

  @Test
  void aReplyOfTheWrongLengthIsDecodedFromOtherFragments() {
    for (int length : new int[] {0, BLOCK - 1, BLOCK + 1}) {
      var wrong = new DatanodeRequest.DataReply(MemorySegment.ofArray(new byte[length]));
      faults.put(0, completedFuture(wrong));

      assertThat(read(0, BLOCK, AT_ONCE)).isEqualTo(Arrays.copyOf(content, BLOCK));
      assertThat(check(stripe, 0).readFailures())
          .extracting(it -> it.failure().code())
          .containsExactly(Code.INVALID);
    }
  }

  @Test
  void adjacentBlocksOfAFragmentAreComputedIntoOnePayload() {
    for (var source : List.of(stripe, unfinished)) {
      for (int fragment = 0; fragment < 5; fragment++) {
        var blocks = after(AT_ONCE, reader.compute(source, fragment, 0, 3)).resultNow();
        assertThat(blocks.segment().toArray(JAVA_BYTE)).isEqualTo(disks[fragment]);
      }
    }
  }

  @Test
  void aReadWithinABlockReturnsTheBufferOfTheReply() {
    var scripted = new ScriptedNetwork();
    var reply = Payload.allocate(BLOCK, 0);
    var read = readerOn(scripted).read(stripe, 0, BLOCK);

    scripted.next().answer(new DatanodeRequest.DataReply(reply));

    assertThat(read.resultNow()).isSameAs(reply);
    reply.release();
    assertThat(reply.tryRetain()).as("has another owner").isFalse();
  }

  @Test
  void theRepliesOfADecodedReadAreReleasedEvenIfTheyComeLate() {
    var scripted = new ScriptedNetwork();
    var read = readerOn(scripted).read(stripe, 0, BLOCK);
    var slow = scripted.next();
    clock.advance(Duration.ofMillis(300));
    var replies = Stream.generate(() -> Payload.allocate(BLOCK, 0)).limit(4).toList();

    replies.subList(0, 3).forEach(it -> scripted.next().answer(new DatanodeRequest.DataReply(it)));
    slow.answer(new DatanodeRequest.DataReply(replies.getLast()));

    assertThat(after(AT_ONCE, read).resultNow().segment().byteSize()).isEqualTo(BLOCK);
    assertThat(replies).noneMatch(Payload::tryRetain);
  }

  @Test
  void unreachableFragmentsAreNotReportedAsDamaged() {
    fail(0, Code.DAMAGED);
    fail(1, Code.UNREACHABLE);
    assertThat(failure(reader.read(stripe.withoutFragment(4), 0, 1))).isEqualTo(Code.UNREACHABLE);
    assertThat(failure(reader.compute(stripe, 4, 0))).isEqualTo(Code.UNREACHABLE);
    fail(6, Code.UNREACHABLE);
    assertThat(failure(reader.compute(unfinished, 4, 0))).isEqualTo(Code.UNREACHABLE);
  }

  @Test
  void anUnresponsiveDatanodeIsHedgedAndThenAvoided() {
    faults.put(0, new CompletableFuture<>());

    assertThat(read(0, content.length, Duration.ofMillis(300))).isEqualTo(content);
    asked.clear();
    assertThat(read(0, BLOCK, AT_ONCE)).isEqualTo(Arrays.copyOf(content, BLOCK));
    assertThat(asked).containsExactlyInAnyOrder(1, 2, 3);
  }

  @Test
  void aCheckFindsAWrongBitInAnyFragmentAndNamesThoseItCannotRead() {
    for (var checked : List.of(stripe, unfinished)) {
      for (int fragment = 0; fragment < 5; fragment++) {
        disks[fragment][2 * BLOCK] ^= 1;
        assertThat(check(checked, 1).consistent()).isTrue();
        assertThat(check(checked, 2).consistent()).isFalse();
        disks[fragment][2 * BLOCK] ^= 1;
      }
    }
    fail(4, Code.DAMAGED);
    assertThat(check(stripe, 2).readFailures())
        .extracting(StripeParityCheck.ReadFailure::node)
        .containsExactly("n4");
  }

  @Test
  void aCheckComparesTheReplicasOfTheOriginalWhicheverIsSlow() {
    faults.clear();
    reader.avoid(new ReplicaLocation("n5", "n5", "", false));
    for (int node = 5; node <= 6; node++) {
      disks[node] = content.clone();
      for (int block = 0; block < BLOCKS; block++) {
        disks[node][block * BLOCK] ^= 1;
        assertThat(check(unfinished, block / 3).consistent()).isFalse();
        disks[node][block * BLOCK] ^= 1;
        assertThat(check(unfinished, block / 3).consistent()).isTrue();
      }
    }
  }

  @Test
  void aCheckWaitsForASecondOpinion() {
    fail(5, Code.UNREACHABLE);
    assertThat(failure(reader.check(unfinished, 0))).isEqualTo(Code.UNREACHABLE);

    var replicas = new ArrayList<>(slot(5, 5, 6).current());
    replicas.add(new ReplicaLocation("n7", "n7", "", true));
    var oneDown = new Stripe(3, BLOCKS, fragments, new ExtentMapEntry(5, 105, 1, true, replicas));
    fail(5, Code.DAMAGED);
    assertThat(failure(reader.check(oneDown, 0))).isEqualTo(Code.UNREACHABLE);
    faults.clear();
    assertThat(check(oneDown, 0).consistent()).isTrue();
  }

  private CompletableFuture<DatanodeRequest.DataReply> answer(int node, DatanodeRequest.Read read) {
    asked.add(node);
    var bytes = MemorySegment.ofArray(disks[node]).asSlice(read.offset(), read.lengthBytes());
    return faults.getOrDefault(node, completedFuture(new DatanodeRequest.DataReply(bytes)));
  }

  private StripeReader readerOn(ScriptedNetwork scripted) {
    return new StripeReader(loop, scripted, new ExtentGeometry(BLOCK, 8), ClusterTimeouts.STANDARD);
  }

  private void fail(int node, Code code) {
    faults.put(node, ClusterException.failure(code, "planted"));
  }

  private byte[] read(int offset, int lengthBytes, Duration limit) {
    return after(limit, reader.read(stripe, offset, lengthBytes))
        .resultNow()
        .segment()
        .toArray(JAVA_BYTE);
  }

  private StripeParityCheck check(Stripe checked, int row) {
    return after(AT_ONCE, reader.check(checked, row)).resultNow();
  }

  private Code failure(CompletableFuture<?> result) {
    return ClusterException.of(after(AT_ONCE, result).exceptionNow()).code();
  }

  private <T> CompletableFuture<T> after(Duration time, CompletableFuture<T> result) {
    clock.advance(time);
    return result;
  }

  private static ExtentMapEntry slot(int index, int... nodes) {
    var replicas =
        Arrays.stream(nodes)
            .mapToObj(n -> new ReplicaLocation("n" + n, "n" + n, "", false))
            .toList();
    return new ExtentMapEntry(index, 100 + index, 1, true, replicas);
  }
}
