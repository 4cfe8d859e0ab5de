package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.InventoryScope;
import io.lumeo.thin.volume.ThinVolume;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolStateTest {
  @Test
  void anUnlistedExportGivesTheAddress(@TempDir Path directory) throws Exception {
    var unlisted =
        new NbdExportController() {
          @Override
          public List<NbdExportView> exports() {
            return List.of();
          }

          @Override
          public Optional<NbdExportView> export(ThinVolume volume) {
            return Optional.of(
                new NbdExportView(
                    volume.name(),
                    null,
                    "nbd://h/v",
                    512,
                    true,
                    0,
                    List.of(),
                    IoCountersView.NONE));
          }
        };
    try (var example = new FaultInjectingPool(directory)) {
      example.createUnmanaged("v");
      var state =
          PoolState.read(
              new PoolHandle(example.volumes, unlisted),
              InventoryScope.ALL,
              FaultInjectingPool.NOW);
      assertThat(
              new PoolInventoryMapper(state, _ -> List.of())
                  .inventory("s", null, null)
                  .volumes()
                  .getFirst()
                  .attributes()
                  .address())
          .isEqualTo("nbd://h/v");
    }
  }
}
