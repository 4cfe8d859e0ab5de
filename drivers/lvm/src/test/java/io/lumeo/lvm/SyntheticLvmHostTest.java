package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.lvm.inventory.LvmInventoryMapper;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.testing.Slow;
import io.lumeo.testing.SyntheticLvmHost;
import java.time.InstantSource;
import java.util.HashSet;
import org.junit.jupiter.api.Test;

@Slow
class SyntheticLvmHostTest {
  private static final int COUNT = 10_000;

  @Test
  void readsTenThousandDistinctVolumes() throws StorageException {
    var host = new SyntheticLvmHost(COUNT);
    var state = new LvmStateReader(host, InstantSource.system()).read();
    var inventory = LvmInventoryMapper.of("many", state);
    assertThat(inventory.volumes()).hasSize(COUNT);
    assertThat(inventory.pools()).hasSize(100 + 10);
    assertThat(new HashSet<>(inventory.volumes().stream().map(Volume::uuid).toList()))
        .hasSize(COUNT);
    assertThat(inventory.volumes()).filteredOn(Volume::isSnapshot).hasSize(3300);
    assertThat(inventory.volumes()).allMatch(volume -> volume.health().isOk());
    assertThat(inventory.volumes())
        .allMatch(volume -> volume.data() != null && volume.data().usedBytes() == 8865792L * 512);
    assertThat(inventory.pools())
        .filteredOn(Pool::isThin)
        .allMatch(pool -> pool.data().usedBytes() == 700_000L * 65536);
    assertThat(state.warnings()).isEmpty();
    assertThat(new LvmStateReader(host, InstantSource.system()).usage(state)).hasSize(COUNT + 100);
  }
}
