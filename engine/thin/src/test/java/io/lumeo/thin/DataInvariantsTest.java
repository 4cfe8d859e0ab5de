package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Makes the mistakes that a defect could make, and checks that none destroys data.
class DataInvariantsTest {
  private ThinPoolFixture fixture;
  private ThinPool pool;
  private ThinDevice device;
  private ThinDeviceState state;
  private long block;

  @BeforeEach
  void writeOneBlock() throws IOException {
    fixture = new ThinPoolFixture(16);
    pool = fixture.pool();
    device = fixture.create(0, 4);
    device.writeThrough(0, bytes(1, BLOCK));
    state = pool.metadata().device(device.id());
    block = BlockMapping.dataBlock(pool.metadata().lookup(state, 0));
  }

  @Test
  void aUsedBlockIsNotPunched() throws IOException {
    pool.waitOutShortages(Runnable::run);

    assertThatThrownBy(() -> pool.puncher.punchUnused(block))
        .hasMessageContaining("1 of them are in use");

    assertThat(pool.mode()).isEqualTo(PoolMode.READ_ONLY);
    expectOriginalContent();
  }

  @Test
  void aUsedBlockIsNotMappedAgain() throws IOException {
    var taken = new DataBlockAllocator.Reservation(pool.metadata(), state, true, block, false);

    assertThatThrownBy(() -> pool.updates.provision(1, taken))
        .hasMessageContaining("already has 1 references");

    assertThat(pool.mode()).isEqualTo(PoolMode.READ_ONLY);
    expectOriginalContent();
  }

  @Test
  void aBlockThatIsFreeIsNotOverwritten() throws IOException {
    var spare = pool.allocator.reserve(state, 1, List.of(false)).getFirst();
    assertThat(pool.updates.unshare(1, spare, block))
        .as("frees the block of another mapping")
        .isTrue();

    assertThatThrownBy(() -> device.write(0, bytes(2, BLOCK)))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("mapped, but free");

    assertThat(pool.mode()).isEqualTo(PoolMode.READ_ONLY);
    expectOriginalContent();
  }

  @Test
  void aSharedBlockIsCopiedEvenIfItsTimeSaysOtherwise() throws IOException {
    var snapshot = fixture.snapshot(1, 0, 4);
    device.write(BLOCK, bytes(3, BLOCK));
    state.snapshotTime = 0;

    device.write(0, bytes(2, BLOCK));

    device = snapshot;
    expectOriginalContent();
  }

  private void expectOriginalContent() throws IOException {
    var found = bytes(0, BLOCK);
    device.read(0, found);
    assertThat(found.mismatch(bytes(1, BLOCK))).isNegative();
  }
}
