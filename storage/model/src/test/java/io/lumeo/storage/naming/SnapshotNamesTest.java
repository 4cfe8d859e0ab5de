package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotNamesTest {
  private static final String TIME = "-20260302T120000Z";

  private final SnapshotNames names =
      new SnapshotNames(48, true, List.of("snapshot"), List.of("_tmeta"), null);

  @Test
  void onlyWhatIsReservedIsChanged() {
    assertThat(names.safe("db" + TIME)).isEqualTo("db" + TIME);
    assertThat(names.safe("snapshots")).isEqualTo("lumeo-snapshots");
    assertThat(names.safe("db_tmeta")).matches("db\\.tmeta\\.[0-9a-f]{8}");
  }

  @Test
  void longNamesKeepTheirTimeAndStayApart() {
    var half = "x".repeat(40);
    var one = names.safe(half + "1" + half + TIME);

    assertThat(one).startsWith("x").endsWith(TIME).hasSizeLessThan(48);
    assertThat(one).isNotEqualTo(names.safe(half + "2" + half + TIME));
  }
}
