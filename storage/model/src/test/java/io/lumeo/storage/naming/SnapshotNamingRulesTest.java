package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotNamingRulesTest {
  private static final String TIME = "-20260302T120000Z";

  private final SnapshotNamingRules names =
      new SnapshotNamingRules(48, true, List.of("snapshot"), List.of("_tmeta"), null);

  @Test
  void changesOnlyReservedNames() {
    assertThat(names.sanitize("db" + TIME)).isEqualTo("db" + TIME);
    assertThat(names.sanitize("snapshots")).isEqualTo("lumeo-snapshots");
    assertThat(names.sanitize("db_tmeta")).matches("db\\.tmeta\\.[0-9a-f]{8}");
  }

  @Test
  void longNamesKeepTheirTimestampAndStayDistinct() {
    var half = "x".repeat(40);
    var one = names.sanitize(half + "1" + half + TIME);

    assertThat(one).startsWith("x").endsWith(TIME).hasSizeLessThan(48);
    assertThat(one).isNotEqualTo(names.sanitize(half + "2" + half + TIME));
  }
}
