package io.lumeo.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.testing.SampleDataPool;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class InventoryPageTest {
  private static final Inventory ALL = SampleDataPool.inventory();

  private static Volume numbered(int number) {
    return JsonRecordMapper.with(
        ALL.volumes().getFirst(),
        Map.of(
            "uuid",
            "uuid-" + number,
            "name",
            "name-" + number,
            "origin",
            "origin-" + number,
            "createdAt",
            Instant.ofEpochSecond(number),
            "data",
            new SpaceUsage(100, number),
            "tags",
            new TreeSet<>(List.of("tag-" + number)),
            "attributes",
            new Volume.Attributes(
                "nbd://host/" + number,
                1L,
                "/base",
                2L,
                "data",
                (long) number,
                null,
                List.of(new VolumeDamage(new VolumeRange(0, 512), "1")),
                List.of(VolumeHolder.node("1", "gateway")))));
  }

  @Test
  void volumesSurviveARoundTrip() throws Exception {
    var volumes = new ArrayList<>(ALL.volumes());
    volumes.addAll(
        List.of(
            numbered(1),
            JsonRecordMapper.with(numbered(2), Collections.singletonMap("data", null)),
            numbered(3)));

    var sent = Json.read(Json.write(JsonRecordMapper.toTree(InventoryPage.of(ALL, volumes))));
    var page = JsonRecordMapper.fromTree(sent, InventoryPage.class);

    assertThat(page.volumes()).isEqualTo(volumes);
    assertThat(page.system().pools()).isEqualTo(ALL.pools());
    assertThat(page.system().volumes()).isEmpty();
  }

  @Test
  void volumesThatAreAlikeShareATemplate() {
    var open = JsonRecordMapper.with(numbered(3), "open", !numbered(3).open());

    assertThat(InventoryPage.of(ALL, List.of(numbered(1), open, numbered(2))).rows())
        .extracting(InventoryPage.InventoryRow::template)
        .containsExactly(0, 1, 0);
  }

  @Test
  void aRowThatFitsNoTemplateIsRefused() {
    var page = InventoryPage.of(ALL, List.of(numbered(1)));
    var row = page.rows().getFirst();

    for (var bad :
        List.of(
            JsonRecordMapper.with(row, "template", 1),
            JsonRecordMapper.with(row, "usedBytes", 101L))) {
      assertThatThrownBy(() -> new InventoryPage(ALL, page.templates(), List.of(bad)))
          .hasMessageContaining("does not match its template");
    }
  }
}
