package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the public operations of an open pool.
class PoolHandleTest {
  private static final long BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  private ThinVolumeManager volumes;
  private PoolHandle pool;

  @BeforeEach
  void make() throws IOException {
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 16 * MIB, 2 * MIB, PoolOptions.DEFAULT);
    volumes = ThinVolumeManager.create(PoolFiles.in(directory), format);
    pool = new PoolHandle(volumes, NbdExportController.NONE);
    volumes.createVolume("v", MIB, Set.of(), null, null);
  }

  @AfterEach
  void close() throws IOException {
    pool.close();
  }

  private ThinPoolView extension(@Nullable Long step, @Nullable Long maximum) throws IOException {
    return set(PropertyValues.of(PropertyTable.AUTO_EXTEND, AutoExtend.ofStep(step, maximum)));
  }

  private ThinPoolView set(PropertyValues options) throws IOException {
    run(new PoolAction.Configure(options));
    return pool.pool();
  }

  private void run(PoolAction action) throws IOException {
    pool.run(action, state(), PoolProgressMonitor.NONE);
  }

  private PoolState state() throws IOException {
    return PoolState.read(pool, InventoryScope.ALL, FaultInjectingPool.NOW);
  }

  @Test
  void supportsKernelMessagesAndStatus() throws IOException {
    volumes.message("create_thin 7");
    assertThat(volumes.get("thin-7").kind()).isEqualTo(ThinVolume.Kind.VOLUME);
    assertThat(pool.status().statusLine()).startsWith("0 32768 thin-pool 0 ");
    assertThat(pool.exports()).isEmpty();
  }

  @Test
  void reportsMappedSpaceByVolumeAndRegion() throws IOException {
    try (var device = volumes.open("v")) {
      device.write(0, MemorySegment.ofArray(new byte[(int) (2 * BLOCK)]).fill((byte) 1));
    }
    volumes.createSnapshot("s", "v", Set.of());
    try (var device = volumes.open("v")) {
      device.write(0, MemorySegment.ofArray(new byte[(int) BLOCK]).fill((byte) 2));
    }
    assertThat(state().mappedBytes(volumes.get("v"))).isEqualTo(2 * BLOCK);
    assertThat(state().snapshotTime(volumes.get("v"))).isEqualTo(1);
    // 16 MiB are 256 blocks, of which the volume and the snapshot have three.
    var map = pool.allocation(128);
    assertThat(map.partSizeBytes()).isEqualTo(2 * BLOCK);
    assertThat(map.parts()).hasSize(128);
    assertThat(map.parts().subList(0, 3))
        .containsExactly(
            new AllocationMapRegion(2 * BLOCK),
            new AllocationMapRegion(BLOCK),
            new AllocationMapRegion(0));
    assertThat(pool.allocation(1).parts()).containsExactly(new AllocationMapRegion(3 * BLOCK));
    assertThatThrownBy(() -> pool.allocation(0)).hasMessageContaining("between 1 and 4096");
  }

  @Test
  void cloneQuotaCanBeSetAndCleared() throws IOException {
    var origin = state().uuid(volumes.get("v"));
    run(
        new PoolAction.Clone(
            origin, "v", "c", FaultInjectingPool.tags("t"), 4 * BLOCK, "plan", null));
    var clone = volumes.get("c");
    assertThat(clone.quotaBytes()).isEqualTo(4 * BLOCK);
    assertThat(clone.tags()).containsExactly("t");
    run(new PoolAction.Quota(state().uuid(clone), "c", null));
    assertThat(volumes.get("c").quotaBytes()).isNull();
  }

  @Test
  void heldVolumeIsNotDeleted() throws IOException {
    pool.relabel(volumes.get("v"), "v", Set.of("lumeo.hold=ann"));
    assertThatThrownBy(() -> pool.delete(volumes.get("v"), PoolProgressMonitor.NONE))
        .isInstanceOf(StorageException.Busy.class)
        .hasMessageContaining("v is held by ann");
    pool.relabel(volumes.get("v"), "v", Set.of());
    pool.delete(volumes.get("v"), PoolProgressMonitor.NONE);
    assertThat(pool.list()).isEmpty();
  }

  @Test
  void volumeShrinksOnlyWithoutClients() throws IOException {
    pool.resize(volumes.get("v"), BLOCK);
    assertThat(volumes.get("v").sizeBytes()).isEqualTo(BLOCK);
  }

  @Test
  void extensionNeverShrinks() throws IOException {
    var seen = volumes.get("v");
    pool.resize(seen, 4 * MIB); // extended concurrently after 1 MiB was read
    assertThatThrownBy(() -> pool.resize(seen, 2 * MIB))
        .isInstanceOf(StorageException.Busy.class)
        .hasMessageContaining("the size of 'v' was changed concurrently");
    pool.resize(volumes.get("v"), 5 * MIB);
    assertThat(volumes.get("v").sizeBytes()).isEqualTo(5 * MIB);
  }

  @Test
  void optionsArePersisted() throws IOException {
    var before = pool.pool().sequence();
    run(new PoolAction.ExtendData(32 * MIB));
    run(new PoolAction.ExtendMetadata(4 * MIB));
    var changed =
        set(
            PropertyValues.of(PropertyTable.LOW_WATER, BLOCK + 1)
                .with(PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN)
                .with(PropertyTable.ZERO_NEW_BLOCKS, false)
                .with(PropertyTable.READ_ONLY, false)
                .with(PropertyTable.ERROR_IF_NO_SPACE, true)
                .with(PropertyTable.NO_SPACE_TIMEOUT, 5L)
                .with(PropertyTable.COMMIT_PERIOD, 30L)
                .with(PropertyTable.AUTO_EXTEND, AutoExtend.ofStep(MIB, 64 * MIB)));
    assertThat(changed.dataSizeBytes()).isEqualTo(32 * MIB);
    assertThat(changed.metadataSizeBytes()).isEqualTo(4 * MIB);
    assertThat(changed.lowWaterBytes()).isEqualTo(2 * BLOCK);
    assertThat(changed.sequence()).isGreaterThan(before);
    assertThat(volumes.storedOptions())
        .isEqualTo(
            PoolOptions.DEFAULT
                .withLowWaterBlocks(2)
                .withDiscard(DiscardMode.NO_PASSDOWN)
                .withZeroNewBlocks(false)
                .withErrorIfNoSpace(true)
                .withNoSpaceTimeout(Duration.ofSeconds(5))
                .withCommitPeriod(Duration.ofSeconds(30))
                .withAutoExtension(new AutoExtendConfig(MIB, 64 * MIB)));
  }

  @Test
  void messagesAdvanceTheSequence() throws IOException {
    var messages =
        List.of(
            "create_thin 40",
            "create_snap 41 40",
            "set_transaction_id 0 9",
            "set_transaction_id 9 0",
            "delete 40",
            "create_thin 40",
            "delete 40");
    long before = pool.pool().sequence();
    for (var message : messages) {
      volumes.message(message);
      long after = pool.pool().sequence();
      if (message.startsWith("set_")) {
        assertThat(after).as(message).isEqualTo(before);
      } else {
        assertThat(after).as(message).isGreaterThan(before);
      }
      before = after;
    }
  }

  @Test
  void autoExtendKeepsWhatARequestOmits() throws IOException {
    extension(MIB, 64 * MIB);
    assertThat(extension(2 * MIB, null).autoExtendMaximumBytes()).isEqualTo(64 * MIB);
    assertThat(extension(null, 32 * MIB).autoExtendStepBytes()).isEqualTo(2 * MIB);
    assertThat(extension(0L, null).autoExtendStepBytes()).isNull();
  }

  @Test
  void aVolumeOfOthersIsListedByItsNumber() throws IOException {
    volumes.message("create_thin 3");
    assertThat(pool.list()).extracting(ThinVolume::name).containsExactly("thin-3", "v");
    volumes.setTags("v", Set.of("b", "a"));
    assertThat(volumes.get("v").tags()).containsExactly("a", "b");
  }
}
