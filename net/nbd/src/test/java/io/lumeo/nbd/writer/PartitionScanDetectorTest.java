package io.lumeo.nbd.writer;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class PartitionScanDetectorTest {
  private static final int PAYLOAD = 2 << 20;

  private final PartitionScanDetector detector = new PartitionScanDetector();

  @Test
  void diskThatQemuDecryptsStartsAfterTheHeader() {
    detector.onRead(0, header(592));
    detector.onRead(4096, MemorySegment.ofArray(new byte[256_000]));
    detector.onRead(PAYLOAD, MemorySegment.ofArray(new byte[512]));
    assertThat(detector.hasScanned()).isFalse();

    detector.onRead(PAYLOAD, MemorySegment.ofArray(new byte[4096]));
    assertThat(detector.hasScanned()).isTrue();
  }

  @Test
  void diskThatTheGuestDecryptsStartsWithTheHeader() {
    detector.onRead(0, header(512));
    assertThat(detector.hasScanned()).isFalse();

    detector.onRead(0, header(4096));
    assertThat(detector.hasScanned()).isTrue();
  }

  private static MemorySegment header(int lengthBytes) {
    var header = ByteBuffer.allocate(lengthBytes).put(HexFormat.of().parseHex("4c554b53babe0001"));
    return MemorySegment.ofArray(header.putInt(104, PAYLOAD / 512).array());
  }
}
