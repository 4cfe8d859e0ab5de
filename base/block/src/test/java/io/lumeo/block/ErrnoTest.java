package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.linux.Errno;
import org.junit.jupiter.api.Test;

class ErrnoTest {
  @Test
  void distinguishesSystemAndProcessFileLimits() {
    assertThat(Errno.describe(23)).endsWith("(ENFILE)");
    assertThat(Errno.describe(24)).endsWith("(EMFILE)");
  }
}
