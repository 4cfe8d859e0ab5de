package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.IoLimits;
import java.util.List;
import org.junit.jupiter.api.Test;

class IoLimitTagsTest {
  @Test
  void limitsAreStoredShownAndBackedUp() {
    var limits = new IoLimits(500, 20 << 20);
    var tags = IoLimitTags.of(limits);
    assertThat(IoLimitTags.parse(tags)).isEqualTo(limits);
    assertThat(VolumeTags.forDisplay(tags)).containsExactly("limited to 500 IOPS and 20 MiB/s");
    assertThat(tags).allMatch(VolumeTags::isRestorable);
    assertThat(IoLimitTags.of(IoLimits.NONE)).isEmpty();
  }

  @Test
  void malformedTagIsNoLimit() {
    assertThat(
            IoLimitTags.parse(
                List.of("lumeo.max-iops=-1", "lumeo.max-bandwidth=" + "9".repeat(30))))
        .isEqualTo(IoLimits.NONE);
  }
}
