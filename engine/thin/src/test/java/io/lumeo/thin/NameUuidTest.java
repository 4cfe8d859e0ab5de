package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Pools and volumes got their uuids from the JDK at first, and must keep them.
class NameUuidTest {
  @Test
  void aNameOfAnyLengthHasTheUuidThatTheJdkGivesIt() {
    var random = new SplittableRandom(1);
    for (int lastCharacter : new int[] {0x7f, 0xffff}) {
      var name = new StringBuilder();
      while (name.length() < 300) {
        assertThat(NameUuid.of(name.toString()))
            .isEqualTo(
                UUID.nameUUIDFromBytes(name.toString().getBytes(StandardCharsets.UTF_8))
                    .toString());
        name.append((char) random.nextInt(lastCharacter + 1));
      }
    }
  }
}
