package io.lumeo.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.testing.InMemoryStorageSystem;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TargetSpaceCheckerTest {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  @Test
  void theStepsOfAStreamGetShorterUntilThePoolIsFull() throws StorageException {
    var system =
        new InMemoryStorageSystem("host", () -> Instant.EPOCH)
            .group("vg", 100 * GIB)
            .thinPool("vg", "pool", 8 * GIB, GIB);
    var neighbor = system.thinVolume("pool", "neighbor", 8 * GIB);
    var inventory = system.inventory();
    var pool = inventory.pool(inventory.volume(neighbor).orElseThrow().pool()).orElseThrow();
    var space = new TargetSpaceChecker(system, pool);
    var rest = new VolumeRange(0, 100 * GIB);

    assertThat(space.checkStep(rest)).isEqualTo(256 * MIB);
    system.write(neighbor, 7 * GIB);
    assertThat(space.checkStep(rest)).isEqualTo(64 * MIB);
    system.write(neighbor, GIB - 20 * MIB);
    assertThat(space.checkStep(rest)).isEqualTo(16 * MIB);
    system.write(neighbor, 10 * MIB);
    assertThat(space.checkStep(new VolumeRange(0, MIB))).isEqualTo(MIB);
    assertThatThrownBy(() -> space.checkStep(new VolumeRange(0, 50 * MIB)))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageContaining("40 MiB more");
  }
}
