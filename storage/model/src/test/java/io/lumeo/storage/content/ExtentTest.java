package io.lumeo.storage.content;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExtentTest {

  @Test
  void neighborsBecomeOneAndNothingIsBeyondTheEnd() {
    var extents =
        List.of(new Extent(80, 40), new Extent(10, 10), new Extent(0, 10), new Extent(200, 5));
    var tidy = Extent.tidy(extents, 100);
    assertThat(tidy).containsExactly(new Extent(0, 20), new Extent(80, 20));
    assertThat(Extent.sum(tidy)).isEqualTo(40);
    assertThat(new Delta(tidy, List.of()).bytes()).isEqualTo(40);
    assertThat(new Delta(tidy, List.of()).isEmpty()).isFalse();
    assertThatThrownBy(() -> new Extent(0, 0)).hasMessage("invalid range: 0+0");
  }

  /// The host computes the digest with its own program, over the padded device.
  @Test
  void aRunsSumIsThatOfTheRunBetweenZeroes() throws Exception {
    var run = "what a volume holds".getBytes(UTF_8);
    var seen =
        ByteBuffer.allocate(RunDigest.BEFORE_BYTES + run.length + RunDigest.BEHIND_BYTES)
            .put(RunDigest.BEFORE_BYTES, run);
    var digest = new RunDigest();
    digest.add(ByteBuffer.wrap(run, 0, 4));
    digest.add(ByteBuffer.wrap(run, 4, run.length - 4));
    assertThat(digest.end()).isEqualTo(MessageDigest.getInstance("SHA-256").digest(seen.array()));
  }
}
