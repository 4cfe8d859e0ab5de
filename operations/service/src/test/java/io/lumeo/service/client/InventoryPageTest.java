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
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.SampleDataPool;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class InventoryPageTest {
  private static final Inventory ALL = SampleDataPool.inventory();

  private static Volume numbered(int number) {
    return RecordCopy.of(ALL.volumes().getFirst())
        .set(Volume::uuid)
        .to("uuid-" + number)
        .set(Volume::name)
        .to("name-" + number)
        .set(Volume::origin)
        .to("origin-" + number)
        .set(Volume::createdAt)
        .to(Instant.ofEpochSecond(number))
        .set(Volume::data)
        .to(new SpaceUsage(100, number))
        .set(Volume::tags)
        .to(new TreeSet<>(List.of("tag-" + number)))
        .set(Volume::attributes)
        .to(
            Volume.Attributes.NONE
                .with()
                .address("nbd://host/" + number)
                .properties(PropertyValues.of(PropertyTable.QUOTA, 1L))
                .externalOrigin("/base")
                .exclusiveBytes(2L)
                .dataPool("data")
                .sequence((long) number)
                .damage(List.of(new VolumeDamage(new VolumeRange(0, 512), "1")))
                .holders(List.of(new VolumeHolder.KubernetesNode("1", "gateway")))
                .build())
        .build();
  }

  @Test
  void volumesSurviveARoundTrip() throws Exception {
    var volumes = new ArrayList<>(ALL.volumes());
    volumes.addAll(
        List.of(
            numbered(1),
            RecordCopy.of(numbered(2)).set(Volume::data).to(null).build(),
            numbered(3)));

    var sent = Json.read(Json.write(JsonRecordMapper.toTree(InventoryPage.of(ALL, volumes))));
    var page = JsonRecordMapper.fromTree(sent, InventoryPage.class);

    assertThat(page.volumes()).isEqualTo(volumes);
    assertThat(page.system().pools()).isEqualTo(ALL.pools());
    assertThat(page.system().volumes()).isEmpty();
  }

  @Test
  void volumesThatAreAlikeShareATemplate() {
    var open = RecordCopy.of(numbered(3)).set(Volume::open).to(!numbered(3).open()).build();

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
            RecordCopy.of(row).set(InventoryPage.InventoryRow::template).to(1).build(),
            RecordCopy.of(row).set(InventoryPage.InventoryRow::usedBytes).to(101L).build())) {
      assertThatThrownBy(() -> new InventoryPage(ALL, page.templates(), List.of(bad)))
          .hasMessageContaining("does not match its template");
    }
  }
}
