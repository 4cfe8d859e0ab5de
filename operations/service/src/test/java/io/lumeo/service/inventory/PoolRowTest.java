package io.lumeo.service.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.testing.SampleDataPool;
import org.junit.jupiter.api.Test;

class PoolRowTest {
  @Test
  void provisionedSpaceCountsAgainstTheDataPool() {
    var names = new VolumeNameResolver(SampleDataPool.inventory());

    assertThat(names.inventory().pools())
        .map(pool -> PoolRow.of(names, pool, null))
        .extracting(PoolRow::volumeCount, PoolRow::overProvisioning)
        .containsExactly(tuple(1L, 0.0), tuple(0L, 1.5));
  }
}
