package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static io.lumeo.cluster.datanode.DatanodeFixture.sync;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.DataReply;
import io.lumeo.cluster.protocol.DatanodeRequest.FetchBlock;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.ReplicaState;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests that resyncs and moves transfer and write adjacent blocks together.
class MergedCopyTest {
  private static final int[] FULL = IntStream.rangeClosed(1, 16).toArray();

  private final DatanodeFixture rig = new DatanodeFixture();
  private final DatanodeFixture.Node a = rig.node("a");
  private final DatanodeFixture.Node b = rig.node("b");
  private final DatanodeFixture.Node target = rig.node("target");
  private final List<FetchBlock> fetches = new ArrayList<>();

  /// The window of background work begins at one block.
  @BeforeEach
  void openWindow() {
    a.write(first(9, 1), FULL);
    target.finish(sync(9, 2, 1, ResyncMode.FINAL, "a"));
  }

  @Test
  void missingBlocksTakeOneCallAndOneWriteForFour() {
    a.write(first(1, 1), FULL);
    proxy("counted", a::send);
    var writes = target.store().recordWriteLengths();

    assertThat(target.finish(sync(1, 3, 1, ResyncMode.FINAL, "counted"))).isEqualTo(16);

    assertThat(fetches).extracting(FetchBlock::count).containsExactly(4, 4, 4, 4);
    assertThat(writes).hasSize(4).containsOnly(4L * BLOCK);
    target.crash();
    assertThat(target.bytes(1)).isEqualTo(a.bytes(1));
  }

  @Test
  void aRunEndsAtAHoleAndAtABlockThatMayBeEqual() {
    a.write(first(1, 1), 1, 2, 0, 4, 5, 6, 7, 8, 9);
    target.write(first(1, 1), 0, 0, 0, 0, 0, 0, 7);
    var writes = target.store().recordWriteLengths();

    assertThat(target.finish(sync(1, 3, 1, ResyncMode.FINAL, "a"))).isEqualTo(7);

    assertThat(writes).containsExactlyInAnyOrder(2L * BLOCK, 3L * BLOCK, 2L * BLOCK);
    assertThat(target.blocks(1)).containsExactly(1, 2, 0, 4, 5, 6, 7, 8, 9);
  }

  @Test
  void runsRotateAmongTheSources() {
    a.write(first(1, 1), FULL);
    proxy("counted", a::send);

    target.finish(sync(1, 3, 1, ResyncMode.FINAL, "a", "counted"));

    assertThat(fetches).extracting(FetchBlock::count).containsExactly(4, 4);
  }

  @Test
  void runsFromASecondSourceAreComparedAgain() {
    a.write(first(1, 1), FULL);
    b.write(first(1, 1), IntStream.rangeClosed(21, 36).toArray());
    target.finish(sync(1, 3, 1, ResyncMode.FINAL, "a", "b"));

    assertThat(target.finish(sync(1, 3, 2, ResyncMode.FINAL, "a"))).isEqualTo(8);

    assertThat(target.bytes(1)).isEqualTo(a.bytes(1));
  }

  @Test
  void aRunThatIsDamagedOnEverySourceIsAssembledFromItsBlocks() {
    a.write(first(1, 1), 1, 2, 3, 4);
    b.write(first(1, 1), 1, 2, 3, 4);
    assertThat(a.store().flip(1, 1) && b.store().flip(1, 2)).isTrue();

    assertThat(target.finish(sync(1, 3, 1, ResyncMode.FINAL, "a", "b"))).isEqualTo(4);

    assertThat(target.blocks(1)).containsExactly(1, 2, 3, 4);
  }

  @Test
  void anOlderSourceSendsEachBlockOnce() {
    a.write(first(1, 1), FULL);
    proxy("older", it -> a.send(new FetchBlock(it.pid(), it.generation(), it.block(), null)));

    assertThat(target.finish(sync(1, 3, 1, ResyncMode.FINAL, "older"))).isEqualTo(16);

    assertThat(fetches).hasSize(16);
    assertThat(target.bytes(1)).isEqualTo(a.bytes(1));
  }

  @Test
  void aReplyOfTheWrongLengthIsNotWritten() {
    a.write(first(1, 1), 1, 2);
    int round = 0;
    for (int length : new int[] {0, BLOCK - 1, BLOCK + 1, 3 * BLOCK}) {
      proxy("wrong", _ -> completedFuture(new DataReply(MemorySegment.ofArray(new byte[length]))));

      assertThat(target.refusal(sync(1, 3, ++round, ResyncMode.FINAL, "wrong")))
          .isEqualTo(Code.BUSY);

      assertThat(target.report(1).state()).isEqualTo(ReplicaState.SYNCING);
      assertThat(target.store().usedBytes()).isEqualTo(16 * BLOCK);
    }
    target.finish(sync(1, 3, ++round, ResyncMode.FINAL, "wrong", "a"));
    assertThat(target.blocks(1)).containsExactly(1, 2);
  }

  @Test
  void aSourceRefusesAnInvalidNumberOfBlocks() {
    for (int blocks : new int[] {-1, 0, FetchBlock.MAX_BLOCKS + 1}) {
      assertThat(a.refusal(new FetchBlock(9, 1, 0, null, blocks))).isEqualTo(Code.INVALID);
    }
    assertThat(a.refusal(new FetchBlock(9, 1, 15, null, 2))).isEqualTo(Code.INVALID);
  }

  @Test
  void aMoveWritesAdjacentBlocksTogether() {
    var node =
        rig.node("two", DatanodeFixture.disk("x", false, 4), DatanodeFixture.disk("y", false, 4));
    node.write(first(1, 1), 1, 2, 3, 0, 5, 6, 7, 8, 9, 10, 11);
    int from = node.store(0).holds(1) ? 0 : 1;
    node.store(from).fill();
    var writes = node.store(1 - from).recordWriteLengths();

    node.tell(DatanodeFixture.fill(1, 1, 11, 12, 13, true));

    assertThat(writes).containsExactly(3L * BLOCK, 5L * BLOCK, 2L * BLOCK, 1L * BLOCK);
    assertThat(node.blocks(1)).containsExactly(1, 2, 3, 0, 5, 6, 7, 8, 9, 10, 11, 0, 13);
  }

  /// Starts a source that has the blocks of `a`, and whose fetches are recorded.
  private void proxy(String name, Function<FetchBlock, CompletableFuture<DataReply>> answer) {
    rig.listen(
        name,
        (_, request) -> {
          if (request instanceof FetchBlock fetch) {
            fetches.add(fetch);
            return answer.apply(fetch);
          }
          return a.send(request);
        });
  }
}
