package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ChangedExtentTest {
  @Test
  void aDeltaIsListedByOffsetAndReadBack() {
    var delta =
        new SnapshotDelta(List.of(new VolumeRange(1024, 512)), List.of(new VolumeRange(0, 512)));

    var listed = ChangedExtent.of(delta);

    assertThat(listed)
        .containsExactly(
            new ChangedExtent(0, 512, ChangedExtent.Kind.EMPTIED),
            new ChangedExtent(1024, 512, ChangedExtent.Kind.WRITTEN));
    assertThat(ChangedExtent.delta(listed)).isEqualTo(delta);
  }
}
