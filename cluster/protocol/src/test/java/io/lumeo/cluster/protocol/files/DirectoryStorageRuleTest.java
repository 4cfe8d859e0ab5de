package io.lumeo.cluster.protocol.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class DirectoryStorageRuleTest {
  private final DirectoryStorageRule outer =
      new DirectoryStorageRule("a/", Duration.ofDays(7), Duration.ZERO, RedundancyPolicy.DEFAULT);
  private final DirectoryStorageRule inner =
      new DirectoryStorageRule("a/b/", Duration.ZERO, Duration.ZERO, RedundancyPolicy.DEFAULT);

  @Test
  void theLongestPrefixDecides() {
    var rules = List.of(outer, inner);
    assertThat(DirectoryStorageRule.of("a/b/c", rules)).isEqualTo(inner);
    assertThat(DirectoryStorageRule.of("a/bc", rules)).isEqualTo(outer);
    assertThat(DirectoryStorageRule.of("b", rules)).isEqualTo(DirectoryStorageRule.DEFAULT);
  }

  @Test
  void aDeletedFileIsKeptAtLeastAsLongAsAVersion() {
    assertThat(outer.keepDeleted()).hasDays(7);
  }

  @Test
  void editChangesOnlySpecifiedFields() throws Exception {
    var coded =
        new DirectoryStorageRuleUpdate(null, null, null, null, "6+3", null, 100L)
            .applyTo("a/", outer);
    var edited =
        new DirectoryStorageRuleUpdate(null, null, 2, null, null, null, null).applyTo("a/", coded);
    assertThat(edited.keepVersions()).hasDays(7);
    assertThat(edited.redundancy())
        .isEqualTo(
            new RedundancyPolicy(2, new RedundancyPolicy.ErasureCoding(6, 3, Duration.ZERO, 100)));
  }
}
