package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotDeltaTest {
  @Test
  void aSectorThatHasChangedInPartIsWritten() {
    var written =
        List.of(new VolumeRange(100, 512), new VolumeRange(700, 10), new VolumeRange(8000, 10));
    var emptied =
        List.of(new VolumeRange(1000, 2100), new VolumeRange(4100, 10), new VolumeRange(5120, 512));

    assertThat(new SnapshotDelta(written, emptied).alignedToSectors(8100))
        .isEqualTo(
            new SnapshotDelta(
                List.of(
                    new VolumeRange(0, 1024),
                    new VolumeRange(3072, 512),
                    new VolumeRange(4096, 512),
                    new VolumeRange(7680, 420)),
                List.of(new VolumeRange(1024, 2048), new VolumeRange(5120, 512))));
  }

  @Test
  void fullSectorsAreUnchanged() {
    var delta =
        new SnapshotDelta(List.of(new VolumeRange(512, 1024)), List.of(new VolumeRange(1536, 512)));

    assertThat(delta.alignedToSectors(4096)).isEqualTo(delta);
  }
}
