package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// A write that would change the wrong extent stops the gateway before it is sent.
class GatewayInvariantTest {
  private final GatewayFixture gateway = new GatewayFixture();

  @Test
  void extentThatASnapshotSharesIsNotWritten() {
    assertRefused(0, new ExtentMapEntry(0, 1, 1, true, GatewayFixture.REPLICAS));
  }

  @Test
  void extentThatWasNeverOpenedIsNotWritten() {
    assertRefused(0, new ExtentMapEntry(0, 1, 0, false, GatewayFixture.REPLICAS));
  }

  @Test
  void extentOfAnotherSlotIsNotWritten() {
    assertRefused(1, new ExtentMapEntry(0, 1, 1, false, GatewayFixture.REPLICAS));
  }

  private void assertRefused(int writtenSlot, ExtentMapEntry opened) {
    var write =
        new PendingWrite(
            new ExtentRange(writtenSlot, 0, 1, 0),
            new PendingWrite.Bytes(Payload.of(MemorySegment.ofArray(new byte[1])), false),
            0);
    gateway.writer().submit(write);
    gateway.network.next().answer(opened);

    assertThatThrownBy(() -> gateway.clock.advance(Duration.ofMillis(1)))
        .hasStackTraceContaining("invariant violated: a change goes to the open, unshared extent");
    assertThat(gateway.network.pending()).isEmpty();
    assertThat(write.acknowledged).isNotDone();
  }
}
