package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Each test makes the mistake that an invariant guards against, and inspects the disk.
class DatanodeInvariantTest {
  private static final long PID = 1;
  private static final long GENERATION = 5;

  private final DatanodeFixture fixture = new DatanodeFixture();
  private final DatanodeFixture.Node node = fixture.node("a");
  private ReplicaTable table;
  private LocalReplica replica;

  @BeforeEach
  void writeAReplica() throws ReflectiveOperationException {
    node.write(first(PID, GENERATION), 1);
    var field = Datanode.class.getDeclaredField("table");
    field.setAccessible(true);
    table = (ReplicaTable) field.get(node.datanode());
    replica = table.getOrCreate(PID);
  }

  @Test
  void sessionThatMissedAFenceNeitherWritesNorIsAcknowledged() throws IOException {
    table.put(replica, replica.disk(), replica.header().with().generation(GENERATION + 1).build());
    var reply = node.send(fill(PID, GENERATION, 2, 0, 2, true));

    assertRefused(this::runLoop, "only the session of its generation writes a replica");
    assertThat(reply).isNotDone();
  }

  @Test
  void changeOfAnotherGenerationIsNotApplied() throws IOException {
    var change = fill(PID, GENERATION - 1, 2, 0, 2, true);

    assertRefused(() -> replica.session.submit(change), "changes are applied once and in order");
  }

  @Test
  void olderCommandDeletesNothing() throws IOException {
    assertRefused(() -> table.delete(replica, GENERATION - 1), "no older command deletes");
  }

  @Test
  void olderHeaderIsNotStored() throws IOException {
    var older = replica.header().with().commandIndex(GENERATION - 1).build();

    assertRefused(() -> table.storeHeader(replica, older), "a header never goes back");
  }

  /// The simulated loop throws where a real one ends the process.
  private void runLoop() {
    fixture.pass(Duration.ofSeconds(1));
  }

  private void assertRefused(ThrowingCallable mistake, String rule) throws IOException {
    var header = node.store().headers().get(PID);
    assertThatThrownBy(mistake).hasStackTraceContaining("invariant violated: " + rule);
    runLoop();
    node.store().flush();
    assertThat(node.store().durableByte(PID, 0)).hasValue(1);
    assertThat(node.store().headers().get(PID)).isEqualTo(header);
  }
}
