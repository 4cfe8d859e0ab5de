package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NbdExportCounterTableTest {
  @Test
  void keepsConnectedExportsAndABoundedNumberOfOthers() {
    var table = new NbdExportCounterTable();
    var connected = table.open("connected");
    table.open("connected");
    table.close("connected");
    int volumes = 2 * NbdExportCounterTable.MAX_IDLE_EXPORTS;
    for (int i = 1; i <= volumes; i++) {
      table.open("volume-" + i);
      table.close("volume-" + i);
    }

    assertThat(table.statistics())
        .hasSize(NbdExportCounterTable.MAX_IDLE_EXPORTS + 1)
        .containsKey("volume-" + volumes)
        .doesNotContainKey("volume-1");
    assertThat(table.open("connected")).isSameAs(connected);
  }
}
