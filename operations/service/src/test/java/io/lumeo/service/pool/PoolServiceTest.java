package io.lumeo.service.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.ServiceFixture;
import io.lumeo.service.SizeChange;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class PoolServiceTest extends ServiceFixture {

  @Test
  void anEmptyPathMeansTheOnlyThinPool() throws Exception {
    new PoolService(context).extend(at(""), new SizeChange(1, 512 * MIB), null);
    assertThat(names("a").pool("vg/thin").data().sizeBytes()).isEqualTo(1536 * MIB);
  }

  @Test
  void growthRuleThatAlsoNamesAPoolOfAnotherGroupIsKept() throws IOException {
    memory("a").group("other", 4096 * MIB).thinPool("other", "thin", 1024 * MIB, 64 * MIB);
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file, Files.readString(file) + "growth: [{name: both, host: a, pool: thin}]\n");
    context = new LocalServiceContext(context.environment(), StorageSystemSelector.DEFAULT, this);

    new PoolService(context)
        .set(at("vg/thin"), PropertyValues.of(PropertyTable.AUTO_EXTEND, new AutoExtend.Off()));

    assertThat(file).content().contains("name: both");
  }
}
