package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.DatanodeRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// The limits on concurrent reads and writes of a disk.
class DatanodeConcurrencyTest {
  private final DatanodeFixture rig = new DatanodeFixture();
  private final DatanodeFixture.Node node = rig.node("a");

  @Test
  void noMoreReadsRunOnADiskThanReadThreadsAndWritesGoOn() {
    node.limit(5, 2);
    node.write(first(1, 1), 7);
    var read = new DatanodeRequest.Read(1, 1, 1, 0, 1);
    hang(read);
    node.tell(read);

    hang(read);

    assertThat(isAnswered(read)).isFalse();
    assertThat(isAnswered(fill(1, 1, 2, 0, 8, true))).isTrue();
  }

  @Test
  void aCachedReadNeedsNoReadThread() {
    node.limit(5, 1);
    node.write(first(1, 1), 7);
    var read = new DatanodeRequest.Read(1, 1, 1, 0, 1);
    hang(read);

    node.store().cacheEverything();

    assertThat(isAnswered(read)).isTrue();
  }

  @Test
  void noMoreWritesRunOnADiskThanMaxConcurrentWritesAndReadsGoOn() {
    node.limit(2, 5);
    for (long pid = 1; pid <= 3; pid++) {
      node.write(first(pid, 1));
    }
    hang(fill(1, 1, 1, 0, 7, false));
    node.tell(fill(3, 1, 1, 0, 7, false));

    hang(fill(2, 1, 1, 0, 7, false));

    assertThat(isAnswered(fill(3, 1, 2, 0, 8, false))).isFalse();
    assertThat(isAnswered(new DatanodeRequest.Read(3, 1, 1, 0, 1))).isTrue();
    assertThat(isAnswered(fill(3, 1, 3, 0, 8, false))).isFalse();
  }

  private void hang(DatanodeRequest<?> request) {
    rig.pass(Duration.ofSeconds(1)); // the counts of blocks are made by then
    node.hangNextCall();
    assertThat(isAnswered(request)).isFalse();
  }

  private boolean isAnswered(DatanodeRequest<?> request) {
    var reply = node.send(request);
    rig.pass(Duration.ofSeconds(1));
    return reply.isDone();
  }
}
