package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/// `MountsUnderSystemdIT` shuts real machines down.
class ShutdownUnmounterTest {
  @Test
  void waitsOnlyForOtherUnits() {
    var own = "Id=lumeo-unmount-1.service\n\nId=lumeo-unmount-2.service\n";

    assertThat(List.of("", own, "Failed to get properties: Connection reset by peer"))
        .noneMatch(ShutdownUnmounter::namesOtherUnit);
    assertThat(List.of("Id=srv-my\\x20db.mount", own + "\nId=postgresql.service\n"))
        .allMatch(ShutdownUnmounter::namesOtherUnit);
  }
}
