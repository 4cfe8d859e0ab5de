package io.lumeo.storage.content;

import static io.lumeo.storage.content.UncachedChecksumReader.DEPTH;
import static io.lumeo.storage.content.UncachedChecksumReader.REQUEST_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.common.Sha256;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataChecksumsTest {

  private static final int SECTOR = BlockDevice.SECTOR_BYTES;
  private static final int BLOCK = 64 << 10;
  private static final int SIZE = DEPTH * REQUEST_BYTES;
  private static final List<VolumeRange> WHOLE = List.of(new VolumeRange(0, SIZE));

  @ParameterizedTest
  @ValueSource(ints = {SECTOR, BLOCK, 2 * REQUEST_BYTES})
  void requestsAreLargeAndConcurrentWhateverTheUnit(int unitBytes) throws IOException {
    var allHaveStarted = new Phaser(DEPTH);
    var disk = new Disk(_ -> allHaveStarted.arriveAndAwaitAdvance());

    assertThat(DataChecksums.read(disk, WHOLE, unitBytes)).hasSize(SIZE / unitBytes);

    assertThat(disk.requests)
        .containsExactlyInAnyOrderElementsOf(DataChecksums.units(WHOLE, REQUEST_BYTES));
  }

  @Test
  void onlyAFailedRequestIsRepeatedByBlock() throws IOException {
    var disk = Disk.withBadSectors(List.of((long) REQUEST_BYTES));

    assertThat(DataChecksums.read(disk, WHOLE, 8 * BLOCK))
        .containsOnlyOnce(DataChecksums.UNREADABLE);

    assertThat(disk.requests).hasSize(DEPTH + REQUEST_BYTES / BLOCK);
    assertThat(VolumeRange.totalBytes(List.copyOf(disk.requests))).isEqualTo(SIZE + REQUEST_BYTES);
  }

  @ParameterizedTest
  @ValueSource(ints = {SECTOR, 3 * SECTOR, BLOCK, 3 * BLOCK, REQUEST_BYTES, 2 * REQUEST_BYTES})
  void exactlyTheUnitsWithABadSectorAreUnreadable(int unitBytes) throws IOException {
    var random = new Random(unitBytes);
    for (int badCount = 0; badCount < 4; badCount++) {
      var bad = random.longs(badCount, 0, SIZE / SECTOR).map(at -> at * SECTOR).boxed().toList();
      var disk = Disk.withBadSectors(bad);
      random.nextBytes(disk.content);
      var ranges = randomRanges(random);

      assertThat(DataChecksums.read(disk, ranges, unitBytes))
          .isEqualTo(
              DataChecksums.units(ranges, unitBytes).stream()
                  .map(unit ->
                      containsAny(unit, bad)
                          ? DataChecksums.UNREADABLE
                          : Sha256.hex(disk.contentOf(unit)))
                  .toList());
    }
  }

  @Test
  void anUnusableDeviceIsNotTakenForBadSectors() {
    var failure = new StorageException.Unavailable("the pool has failed");
    var disk =
        new Disk(_ -> {
          throw failure;
        });

    assertThatThrownBy(() -> DataChecksums.read(disk, WHOLE, BLOCK)).isSameAs(failure);
  }

  private static List<VolumeRange> randomRanges(Random random) {
    var ranges = new ArrayList<VolumeRange>();
    for (long at = 0; at < SIZE; ) {
      long length = Math.min(SIZE - at, SECTOR * random.nextLong(1, SIZE / SECTOR));
      ranges.add(new VolumeRange(at, length));
      at += length + SECTOR * random.nextLong(3);
    }
    return ranges;
  }

  private static boolean containsAny(VolumeRange range, List<Long> offsets) {
    return offsets.stream().anyMatch(at -> range.offset() <= at && at < range.end());
  }

  private interface ReadListener {
    void onRead(VolumeRange range) throws IOException;
  }

  /// Records its reads, and supports nothing else.
  private static final class Disk implements BlockDevice {
    final byte[] content = new byte[SIZE];
    final Queue<VolumeRange> requests = new ConcurrentLinkedQueue<>();
    private final ReadListener listener;

    Disk(ReadListener listener) {
      this.listener = listener;
    }

    static Disk withBadSectors(List<Long> offsets) {
      return new Disk(range -> {
        if (containsAny(range, offsets)) {
          throw new IOException("input/output error");
        }
      });
    }

    byte[] contentOf(VolumeRange range) {
      return Arrays.copyOfRange(content, (int) range.offset(), (int) range.end());
    }

    @Override
    public long sizeBytes() {
      return SIZE;
    }

    @Override
    public long preferredBlockBytes() {
      return BLOCK;
    }

    @Override
    public void read(long offset, MemorySegment target) throws IOException {
      var range = new VolumeRange(offset, target.byteSize());
      requests.add(range);
      listener.onRead(range);
      target.copyFrom(MemorySegment.ofArray(contentOf(range)));
    }

    @Override
    public void write(long offset, MemorySegment source) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void discard(long offset, long lengthBytes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void extents(long offset, long lengthBytes, ExtentVisitor visitor) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
