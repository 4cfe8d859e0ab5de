package io.lumeo.commands;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ShellQuoterTest {

  @Test
  void quotesForDisplayOnlyIfNeeded() {
    assertThat(HostCommand.of("lvs", "-S", "lv_tags={\"a b\"}", "vg/my-data@1"))
        .hasToString("lvs -S 'lv_tags={\"a b\"}' vg/my-data@1");
  }
}
