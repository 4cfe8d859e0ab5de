package io.lumeo.storage.content;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import org.junit.jupiter.api.Test;

class VolumeRangeTest {

  @Test
  void normalizeMergesAndClips() {
    var extents =
        List.of(
            new VolumeRange(80, 40),
            new VolumeRange(10, 10),
            new VolumeRange(0, 10),
            new VolumeRange(200, 5));
    var tidy = VolumeRange.normalize(extents, 100);
    assertThat(tidy).containsExactly(new VolumeRange(0, 20), new VolumeRange(80, 20));
    assertThat(VolumeRange.totalBytes(tidy)).isEqualTo(40);
    assertThat(new SnapshotDelta(tidy, List.of()).bytes()).isEqualTo(40);
    assertThat(new SnapshotDelta(tidy, List.of()).isEmpty()).isFalse();
    assertThatThrownBy(() -> new VolumeRange(0, 0)).hasMessage("invalid range: 0+0");
  }

  /// The host computes the digest with its own program, over the padded device.
  @Test
  void theDigestIncludesZeroPadding() throws Exception {
    var run = "what a volume holds".getBytes(UTF_8);
    var seen =
        ByteBuffer.allocate(
                PaddedDigest.LEADING_PAD_BYTES + run.length + PaddedDigest.TRAILING_PAD_BYTES)
            .put(PaddedDigest.LEADING_PAD_BYTES, run);
    var digest = new PaddedDigest();
    digest.update(ByteBuffer.wrap(run, 0, 4));
    digest.update(ByteBuffer.wrap(run, 4, run.length - 4));
    assertThat(digest.finish())
        .isEqualTo(MessageDigest.getInstance("SHA-256").digest(seen.array()));
  }
}
