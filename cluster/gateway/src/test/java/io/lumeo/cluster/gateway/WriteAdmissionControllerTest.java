package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteAdmissionControllerTest {
  private final GatewayFixture gateway = new GatewayFixture();
  private final WriteAdmissionController.MemoryUsage memory =
      new WriteAdmissionController.MemoryUsage();
  private final MemorySegment mebibyte = MemorySegment.ofArray(new byte[1 << 20]);

  @Test
  void aVolumeHoldsAtMost64MibUntilTheyAreDurable() {
    var admitted = write(100);
    assertThat(admitted).hasSize(64);
    admitted.getFirst().durable.complete(Ack.OK);
    gateway.clock.advance(Duration.ofMillis(1));
    assertThat(admitted).hasSize(65);
  }

  @Test
  void stalledVolumesCannotStopAnother() {
    write(64);
    write(64);
    assertThat(write(10)).hasSize(1);
  }

  /// Writes to a new volume, and returns a live list of the admitted writes.
  private List<PendingWrite> write(int mebibytes) {
    var volume = new StalledVolume(new ArrayList<>());
    var admission = new WriteAdmissionController(gateway.context, memory, volume);
    for (int i = 0; i < mebibytes; i++) {
      admission.add(
          new PendingWrite(
              new ExtentRange(0, 0, 1 << 20, 0),
              new PendingWrite.Bytes(Payload.of(mebibyte), false),
              0));
    }
    return volume.admitted();
  }

  private record StalledVolume(List<PendingWrite> admitted)
      implements WriteAdmissionController.Target {
    @Override
    public void submit(PendingWrite change) {
      admitted.add(change);
    }

    @Override
    public void flush() {}
  }
}
