package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests [ThinDevice#relocate].
class RelocationScenariosTest {
  @SeededTest(seeds = 2)
  void aRelocationTakesEffectWithTheNextCommit(Random random) throws IOException {
    try (var scenario = new ThinPoolFixture(2)) {
      var device = scenario.create(0, 1);
      device.writeThrough(0, bytes(1, BLOCK));

      assertThat(device.relocate(0, 1, filler(scenario, 2))).isTrue();
      assertHolds(device, 0, BLOCK, 2);
      assertThat(scenario.usedBlocks()).isEqualTo(1);
      assertThat(device.relocate(0, 1, filler(scenario, 3))).as("the old block is held").isFalse();

      scenario.crash(random);
      device = scenario.device(0, 1);
      assertHolds(device, 0, BLOCK, 1);
      assertThat(device.relocate(0, 1, filler(scenario, 4))).isTrue();
      device.flush();
      scenario.crash(random);
      assertHolds(scenario.device(0, 1), 0, BLOCK, 4);
    }
  }

  @Test
  void holesSharedBlocksAndDeclinedBlocksAreLeftAlone() throws IOException {
    try (var scenario = new ThinPoolFixture(2)) {
      var device = scenario.create(0, 2);
      device.write(0, bytes(1, BLOCK));

      assertThat(device.relocate(0, 3, _ -> false)).isFalse();
      assertThat(device.relocate(BLOCK, 1, filler(scenario, 2))).isFalse();
      scenario.snapshot(1, 0, 2).close();
      assertThat(device.relocate(0, 1, filler(scenario, 2))).isFalse();

      assertHolds(device, 0, BLOCK, 1);
      device.write(BLOCK, bytes(3, BLOCK)); // the last free block is not still reserved
    }
  }

  @Test
  void fullMetadataRefusesARelocationButNotAnOverwrite() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(1 << 20, 8, BLOCK, options)) {
      var device = scenario.create(0, 1);
      device.write(0, bytes(1, BLOCK));
      assertThatThrownBy(
              () -> {
                for (int id = 1; id < 1000; id++) {
                  scenario.pool().createThin(new ThinDeviceId(id));
                }
              })
          .isInstanceOf(StorageException.OutOfSpace.class);

      assertThat(device.relocate(0, 1, filler(scenario, 2))).isFalse();

      device.writeThrough(0, bytes(3, BLOCK));
      assertHolds(device, 0, BLOCK, 3);
    }
  }

  private static ThinDevice.BlockFiller filler(ThinPoolFixture scenario, int value) {
    return block -> {
      scenario.data.write(block * BLOCK, bytes(value, BLOCK));
      return true;
    };
  }
}
