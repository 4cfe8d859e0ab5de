package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.DiskFault.Operation;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The standard dm-thin test scenarios for discards.
class DiscardScenariosTest {

  @Test
  @DisplayName("unmaps-passdown-discardable")
  void discardedBlocksAreUnmappedAndPunchedAfterTheCommit() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var device = scenario.create(0, 16);
      device.write(0, bytes(1, 16 * BLOCK));
      device.flush();
      var traffic = new DiskIoCounter();
      scenario.data.inject(traffic);
      device.discard(4 * BLOCK, 8 * BLOCK);
      assertHolds(device, 4 * BLOCK, 8 * BLOCK, 0);
      assertHolds(device, 0, 4 * BLOCK, 1);
      assertHolds(device, 12 * BLOCK, 4 * BLOCK, 1);
      assertThat(traffic.operations(Operation.DISCARD)).isZero();
      device.flush();
      assertThat(traffic.bytes(Operation.DISCARD)).isEqualTo(8 * BLOCK);
      assertThat(traffic.bytes(Operation.WRITE)).isZero();
      assertThat(scenario.usedBlocks()).isEqualTo(8);
      assertHolds(scenario.data, 4 * BLOCK, 8 * BLOCK, 0);
    }
  }

  /// The pool's handling of discards.
  @ParameterizedTest
  @EnumSource(DiscardMode.class)
  @DisplayName("the matrix of upper and lower support, a data device that discards")
  void passdownFollowsTheDiscardMode(DiscardMode mode) throws IOException {
    var traffic = new DiskIoCounter();
    try (var scenario = new ThinPoolFixture(16, PoolOptions.DEFAULT.withDiscard(mode))) {
      scenario.data.inject(traffic);
      discardHalf(scenario, mode);
    }
    assertThat(traffic.bytes(Operation.DISCARD))
        .isEqualTo(mode == DiscardMode.PASSDOWN ? 8 * BLOCK : 0);
  }

  /// The blocks are freed even if the data device cannot discard.
  @ParameterizedTest
  @EnumSource(DiscardMode.class)
  @DisplayName("the matrix of upper and lower support, a data device that does not discard")
  void aDataDeviceThatCannotDiscardHarmsNothing(DiscardMode mode) throws IOException {
    try (var scenario = new ThinPoolFixture(16, PoolOptions.DEFAULT.withDiscard(mode))) {
      scenario.data.inject(DiskFault.always(Operation.DISCARD));
      discardHalf(scenario, mode);
      assertThat(scenario.pool().status().mode()).isEqualTo(PoolMode.WRITE);
      assertThat(scenario.pool().status().needsCheck()).isFalse();
    }
  }

  private static void discardHalf(ThinPoolFixture scenario, DiscardMode mode) throws IOException {
    var device = scenario.create(0, 16);
    device.write(0, bytes(1, 16 * BLOCK));
    device.discard(0, 8 * BLOCK);
    boolean ignored = mode == DiscardMode.IGNORE;
    assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(ignored ? 16 : 8);
    assertHolds(device, 0, 8 * BLOCK, ignored ? 1 : 0);
    if (!ignored) {
      var again = scenario.create(1, 8);
      again.write(0, bytes(2, 100));
      assertHolds(again, 100, BLOCK - 100, 0);
    }
  }

  @Test
  @DisplayName("partial blocks")
  void theEdgesOfADiscardAreZeroedAndStayMapped() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var device = scenario.create(0, 8);
      device.write(0, bytes(1, 8 * BLOCK));
      device.discard(BLOCK / 2, 3 * BLOCK);
      assertHolds(device, 0, BLOCK / 2, 1);
      assertHolds(device, BLOCK / 2, 3 * BLOCK, 0);
      assertHolds(device, 3 * BLOCK + BLOCK / 2, BLOCK / 2, 1);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(6);
      device.discard(5 * BLOCK + 100, 200);
      assertHolds(device, 5 * BLOCK, 100, 1);
      assertHolds(device, 5 * BLOCK + 100, 200, 0);
      assertHolds(device, 5 * BLOCK + 300, BLOCK - 300, 1);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(6);
    }
  }

  @Test
  @DisplayName("partial blocks of holes stay holes")
  void theEdgesOfADiscardInAHoleProvisionNothing() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var device = scenario.create(0, 8);
      device.discard(100, 3 * BLOCK);
      device.discard(100, 200);
      device.discard(BLOCK - 1, 2);
      device.discard(0, 0);
      assertThat(scenario.usedBlocksAfterCommit()).isZero();
    }
  }

  @Test
  void partialLastBlockCountsAsFullBlock() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      scenario.pool().createThin(new ThinDeviceId(0));
      var device = scenario.pool().openDevice(new ThinDeviceId(0), 2 * BLOCK + 5000, false, null);
      device.write(0, bytes(1, 2 * BLOCK + 5000));
      device.discard(BLOCK, BLOCK + 5000);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(1);
      assertHolds(device, BLOCK, BLOCK + 5000, 0);
    }
  }

  /// While the first edge is written, the device grows and another thread writes to the new part of
  /// its former last block.
  @ParameterizedTest
  @ValueSource(strings = {"DISCARD", "MAY_PUNCH", "KEEP_ALLOCATED"})
  void writeAfterAConcurrentExtensionIsPreserved(String way) throws IOException {
    try (var scenario = new ThinPoolFixture(8)) {
      scenario.pool().createThin(new ThinDeviceId(0));
      long before = 2 * BLOCK + 5000;
      var device = scenario.pool().openDevice(new ThinDeviceId(0), before, false, null);
      device.write(0, bytes(1, before));
      var gate = new DiskOperationGate(Operation.WRITE);
      scenario.data.inject(gate);
      try (var clearing = BackgroundTask.run(() -> clear(device, way, 100, before - 100))) {
        gate.awaitArrival();
        scenario.data.inject(DiskFault.NONE);
        scenario.pool().changeSettings(new ThinDeviceId(0), state -> state.resize(3 * BLOCK));
        device.write(before, bytes(7, BLOCK - 5000));
        gate.open();
        clearing.join();
      }
      assertHolds(device, 0, 100, 1);
      assertHolds(device, 100, before - 100, 0);
      assertHolds(device, before, BLOCK - 5000, 7);
    }
  }

  private static void clear(ThinDevice device, String way, long offset, long length)
      throws IOException {
    if (way.equals("DISCARD")) {
      device.discard(offset, length);
    } else {
      device.writeZeroes(offset, length, WriteZeroesMode.valueOf(way));
    }
  }

  /// Zeroing the edge copies a shared block, which needs the space that the same request frees.
  @Test
  void zeroingInAFullPoolFreesBlocksBeforeItsEdgesNeedOne() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(8, options)) {
      var device = scenario.create(0, 8);
      device.write(0, bytes(1, BLOCK));
      var snapshot = scenario.snapshot(1, 0, 8);
      device.write(BLOCK, bytes(1, 7 * BLOCK));
      device.writeZeroes(100, 4 * BLOCK - 100, WriteZeroesMode.MAY_PUNCH);
      assertHolds(device, 0, 100, 1);
      assertHolds(device, 100, 4 * BLOCK - 100, 0);
      assertHolds(snapshot, 0, BLOCK, 1);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(6);
    }
  }

  @Test
  @DisplayName("shared blocks not passed down")
  void aBlockThatASnapshotRefersToIsNeitherFreedNorPunched() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var origin = scenario.create(0, 8);
      origin.write(0, bytes(1, 8 * BLOCK));
      var snapshot = scenario.snapshot(1, 0, 8);
      origin.write(0, bytes(2, BLOCK));
      scenario.pool().commit();
      var traffic = new DiskIoCounter();
      scenario.data.inject(traffic);
      origin.discard(0, 8 * BLOCK);
      scenario.pool().commit();
      assertThat(traffic.bytes(Operation.DISCARD)).isEqualTo(BLOCK);
      assertHolds(snapshot, 0, 8 * BLOCK, 1);
      assertHolds(origin, 0, 8 * BLOCK, 0);
      snapshot.discard(0, 8 * BLOCK);
      scenario.pool().commit();
      assertThat(traffic.bytes(Operation.DISCARD)).isEqualTo(9 * BLOCK);
      assertThat(scenario.usedBlocks()).isZero();
    }
  }

  /// The kernel leaves the edges of all blocks alone.
  @Test
  @DisplayName("partial blocks of shared blocks")
  void theEdgesOfADiscardInSharedBlocksStayAsTheyAreAndTakeNoSpace() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(5, options)) {
      var origin = scenario.create(0, 5);
      origin.write(0, bytes(1, 5 * BLOCK));
      var snapshot = scenario.snapshot(1, 0, 5);
      var traffic = new DiskIoCounter();
      scenario.data.inject(traffic);
      origin.discard(100, 200);
      origin.discard(BLOCK + 100, 2 * BLOCK);
      assertThat(traffic.operations(Operation.WRITE)).isZero();
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(5);
      assertHolds(origin, 0, 2 * BLOCK, 1);
      assertHolds(origin, 2 * BLOCK, BLOCK, 0);
      assertHolds(origin, 3 * BLOCK, 2 * BLOCK, 1);
      assertHolds(snapshot, 0, 5 * BLOCK, 1);
    }
  }

  /// The block is then unshared, so its edge can be zeroed.
  @Test
  void theEdgeOfADiscardIsZeroedOnceTheSnapshotIsGone() throws IOException {
    try (var scenario = new ThinPoolFixture(4)) {
      var origin = scenario.create(0, 1);
      origin.write(0, bytes(1, BLOCK));
      scenario.pool().createSnapshot(new ThinDeviceId(1), new ThinDeviceId(0));
      scenario.pool().delete(new ThinDeviceId(1));
      scenario.pool().commit();
      origin.discard(100, 200);
      assertHolds(origin, 0, 100, 1);
      assertHolds(origin, 100, 200, 0);
      assertHolds(origin, 300, BLOCK - 300, 1);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(1);
    }
  }

  @Test
  @DisplayName("discard then reuse")
  void aFreedBlockIsNotReusedBeforeTheCommitThatFreesIt() throws IOException {
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(8, options)) {
      var device = scenario.create(0, 8);
      device.write(0, bytes(1, 8 * BLOCK));
      device.flush();
      var gate = new DiskOperationGate(Operation.FLUSH);
      device.discard(0, BLOCK);
      assertThat(scenario.pool().status().dataUsedBlocks()).isEqualTo(7);
      scenario.metadata.inject(gate);
      var other = scenario.create(1, 8);
      var traffic = new DiskIoCounter();
      scenario.data.inject(traffic);
      try (var writer = BackgroundTask.run(() -> other.write(0, bytes(2, BLOCK)))) {
        gate.awaitArrival();
        // The commit is in progress: the block has been neither punched nor written.
        assertThat(traffic.operations(Operation.DISCARD)).isZero();
        assertThat(traffic.operations(Operation.WRITE)).isZero();
        gate.open();
        writer.join();
      }
      assertThat(traffic.bytes(Operation.DISCARD)).isEqualTo(BLOCK);
      assertThat(traffic.bytes(Operation.WRITE)).isEqualTo(BLOCK);
      assertHolds(other, 0, BLOCK, 2);
      assertHolds(device, 0, BLOCK, 0);
    }
  }

  @Test
  void aNewBlockThatHeldOldBytesReadsAsZeroesAroundAPartialWrite() throws IOException {
    var options = PoolOptions.DEFAULT.withDiscard(DiscardMode.NO_PASSDOWN);
    try (var scenario = new ThinPoolFixture(4, options)) {
      var device = scenario.create(0, 4);
      device.write(0, bytes(9, 4 * BLOCK));
      device.discard(0, 4 * BLOCK);
      device.flush();
      device.write(BLOCK + 10, bytes(1, 10));
      assertHolds(device, BLOCK, 10, 0);
      assertHolds(device, BLOCK + 10, 10, 1);
      assertHolds(device, BLOCK + 20, BLOCK - 20, 0);
    }
  }

  @Test
  @DisplayName("skip_block_zeroing")
  void withoutZeroingAPartialFirstWriteIsNotPadded() throws IOException {
    var options = PoolOptions.DEFAULT.withDiscard(DiscardMode.NO_PASSDOWN).withZeroNewBlocks(false);
    try (var scenario = new ThinPoolFixture(4, options)) {
      var device = scenario.create(0, 4);
      device.write(0, bytes(9, 4 * BLOCK));
      device.discard(0, 4 * BLOCK);
      device.flush();
      var traffic = new DiskIoCounter();
      scenario.data.inject(traffic);
      device.write(BLOCK + 10, bytes(1, 10));
      assertThat(traffic.bytes(Operation.WRITE)).isEqualTo(10);
      assertHolds(device, BLOCK + 10, 10, 1);
    }
  }

  @Test
  void writeZeroesFreesFullBlocksIfPunchingAndOtherwiseAllocates() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var device = scenario.create(0, 8);
      device.write(0, bytes(1, 4 * BLOCK));
      device.writeZeroes(BLOCK, 2 * BLOCK + 10, WriteZeroesMode.MAY_PUNCH);
      assertHolds(device, BLOCK, 2 * BLOCK + 10, 0);
      assertHolds(device, 3 * BLOCK + 10, BLOCK - 10, 1);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(2);
      device.writeZeroes(0, 8 * BLOCK, WriteZeroesMode.KEEP_ALLOCATED);
      assertHolds(device, 0, 8 * BLOCK, 0);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(8);
    }
  }

  /// The metadata snapshot keeps all nodes as they are, so that unmapping frees none.
  @Test
  void mappedBlocksAreZeroedInPlaceWithoutMetadataSpace() throws IOException {
    int leaf = 252;
    int last = 16 * leaf;
    var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
    try (var scenario = new ThinPoolFixture(64 * 4096, 2L * last, BLOCK, options)) {
      scenario.pool().createThin(new ThinDeviceId(0));
      long size = (last + 1L) * BLOCK - 512;
      var device = scenario.pool().openDevice(new ThinDeviceId(0), size, false, null);
      for (int block = 0; block <= last; block++) {
        device.write((long) block * BLOCK, bytes(1, 512));
      }
      scenario.pool().commit();
      scenario.pool().reserveMetadataSnapshot();
      int refused = 0;
      while (unmaps(device, refused)) {
        refused += leaf;
        assertThat(refused).isLessThan(last);
      }

      device.writeZeroes((long) refused * BLOCK, BLOCK, WriteZeroesMode.MAY_PUNCH);
      device.writeZeroes((long) last * BLOCK, BLOCK - 512, WriteZeroesMode.MAY_PUNCH);

      assertHolds(device, (long) refused * BLOCK, BLOCK, 0);
      assertHolds(device, (long) last * BLOCK, BLOCK - 512, 0);
      assertHolds(device, (refused + 1L) * BLOCK, 512, 1);
    }
  }

  private static boolean unmaps(ThinDevice device, int block) throws IOException {
    try {
      device.discard((long) block * BLOCK, BLOCK);
      return true;
    } catch (StorageException.OutOfSpace full) {
      return false;
    }
  }

  @Test
  void trimmingFreesOnlyZeroBlocks() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var device = scenario.create(0, 8);
      device.write(0, bytes(0, 4 * BLOCK));
      device.write(2 * BLOCK + 77, bytes(1, 1));
      var snapshot = scenario.snapshot(1, 0, 8);
      assertThat(device.trimZeroes(PoolProgressMonitor.NONE)).isEqualTo(3 * BLOCK);
      assertThat(device.trimZeroes(PoolProgressMonitor.NONE)).isZero();
      assertHolds(device, 2 * BLOCK + 77, 1, 1);
      assertHolds(snapshot, 2 * BLOCK + 77, 1, 1);
      assertThat(scenario.pool().details(new ThinDeviceId(0)).mappedBlocks()).isEqualTo(1);
      assertThat(scenario.pool().details(new ThinDeviceId(1)).mappedBlocks()).isEqualTo(4);
      assertThatThrownBy(() -> snapshot.trimZeroes((done, total) -> false))
          .hasMessageContaining("stopped");
    }
  }

  @Test
  void aDiscardOfAReadOnlyHandleIsRefused() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      scenario.pool().createThin(new ThinDeviceId(0));
      var device = scenario.pool().openDevice(new ThinDeviceId(0), BLOCK, true, null);
      assertThat(device.isReadOnly()).isTrue();
      assertThatThrownBy(() -> device.discard(0, BLOCK))
          .isInstanceOf(StorageException.ReadOnly.class);
    }
  }

  @Test
  void aVeryLargeDiscardIsDoneInSteps() throws IOException {
    try (var scenario = new ThinPoolFixture(16)) {
      var device = scenario.create(0, 1L << 24);
      device.write(0, bytes(1, 10));
      device.write((1L << 23) * BLOCK, bytes(1, 10));
      device.write(((1L << 24) - 1) * BLOCK, bytes(1, 10));
      device.discard(BLOCK, device.sizeBytes() - BLOCK);
      assertThat(scenario.usedBlocksAfterCommit()).isEqualTo(1);
      assertThat(scenario.pool().thinStatusLine(new ThinDeviceId(0))).isEqualTo("128 127");
    }
  }
}
