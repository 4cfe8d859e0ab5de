package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.storage.naming.VolumeTags;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BlockDeviceRangeChannelTest {
  @Test
  void theRangesFormOneSequenceOfBytes() throws Exception {
    var device = new MemoryDevice(4096);
    try (var parts =
        new BlockDeviceRangeChannel(
            "v", device, () -> {}, List.of(new VolumeRange(0, 512), new VolumeRange(2048, 512)))) {
      var empty = parts.digest();
      parts.write(511, ByteBuffer.wrap(new byte[] {1, 2}));
      var stored = new byte[1];
      device.read(2048, MemorySegment.ofArray(stored));
      assertThat(stored).containsExactly(2);
      assertThat(parts.read(511, 2).array()).containsExactly(1, 2);
      assertThat(parts.digest()).isNotEqualTo(empty);
      parts.zero();
      assertThat(parts.digest()).isEqualTo(empty);
    }
  }

  @Test
  void onlyAnIncompleteCopyIsWritable() throws Refused {
    BlockDeviceRangeChannel.checkAccess("v", Set.of(VolumeTags.incompleteCopy(null)), true);
    assertThatThrownBy(() -> BlockDeviceRangeChannel.checkAccess("v", Set.of(), true))
        .isInstanceOf(Refused.class);
  }
}
