package io.lumeo.lvm.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class ThinDumpParserTest {
  @Test
  void onlyMappingsOlderThanTheDeviceAreInherited() {
    var mappings = new ArrayList<MappedRange>();
    var parser = new ThinDumpParser(mappings::add);

    parser.write(
        StandardCharsets.US_ASCII.encode(
            """
            <superblock uuid="" time="9" transaction="4" data_block_size="128" nr_data_blocks="0">
              <def name="7"><single_mapping origin_block="9" data_block="1" time="0"/></def>
              <device dev_id="2" mapped_blocks="6" transaction="1" creation_time="5" snap_time="8">
                <range_mapping origin_begin="0" data_begin="10" length="2" time="0"/>
                <single_mapping origin_block="2" data_block="40" time="4"/>
                <single_mapping origin_block="3" data_block="41" time="5"/>
                <single_mapping origin_block="4" data_block="14" time="0"/>
                <single_mapping origin_block="5" data_block="42" time="8"/>
                <ref name="7"/>
              </device>
            </superblock>
            """));

    assertThat(mappings)
        .hasSize(6)
        .contains(
            new MappedRange(0, 2 << 16, 10 << 16, 0L),
            new MappedRange(2 << 16, 1 << 16, 40 << 16, 4L),
            new MappedRange(3 << 16, 1 << 16, 41 << 16, 5L),
            new MappedRange(5 << 16, 1 << 16, 42 << 16));
    assertThat(parser.inherited())
        .containsExactly(new VolumeRange(0, 3 << 16), new VolumeRange(4 << 16, 1 << 16));
  }
}
