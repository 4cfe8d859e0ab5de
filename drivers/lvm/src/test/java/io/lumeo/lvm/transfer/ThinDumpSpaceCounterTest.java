package io.lumeo.lvm.transfer;

import static io.lumeo.lvm.transfer.ThinDumpSpaceCounter.count;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ThinDumpSpaceCounterTest {
  private static final String DUMP =
      """
      <superblock uuid="" time="2" transaction="3" data_block_size="128" nr_data_blocks="0">
        <def name="17">
          <range_mapping origin_begin="0" data_begin="10" length="8" time="0"/>
        </def>
        <device dev_id="1">
          <range_mapping origin_begin="0" data_begin="10" length="3" time="0"/>
        </device>
        <device dev_id="2">
          <ref name="17"/>
        </device>
        <device dev_id="3">
          <ref name="17"/>
          <single_mapping origin_block="9" data_block="99" time="1"/>
        </device>
      </superblock>
      """;

  @Test
  void countsTheBlocksThatOnlyOneSetMaps() {
    assertThat(count(DUMP, Map.of(2L, "a", 3L, "a"))).isEqualTo(Map.of("a", 6L << 16));
    assertThat(count(DUMP, Map.of(1L, "a", 2L, "a", 3L, "b")))
        .isEqualTo(Map.of("a", 0L, "b", 1L << 16));
  }

  @Test
  void aHugePoolOrATruncatedDumpGivesNoFigure() {
    assertThat(count(DUMP.replace("99", "99000000"), Map.of(2L, "a"))).isEmpty();
    assertThat(count(DUMP.replace("</superblock>", ""), Map.of(2L, "a"))).isEmpty();
  }
}
