package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OverlayDeviceTest extends BlockDeviceContract {
  @Override
  BlockDevice device() {
    return new OverlayDevice(new MemoryDevice(SIZE), new MemoryDevice(SIZE));
  }

  @Test
  void writesCoverTheBaseAndNeverReachIt() throws IOException {
    int size = 100_001; // its last page is partial
    byte[] model = randomBytes(1, size);
    var base = new MemoryDevice(size);
    base.write(0, MemorySegment.ofArray(model));
    var random = new Random(2);

    try (var overlay = new OverlayDevice(new ReadOnlyDevice(base, "it"), new MemoryDevice(SIZE))) {
      for (int step = 0; step < 50; step++) {
        byte[] bytes = randomBytes(step + 2, 1 + random.nextInt(9000));
        int offset = step == 0 ? size - bytes.length : random.nextInt(size - bytes.length);
        overlay.write(offset, MemorySegment.ofArray(bytes));
        System.arraycopy(bytes, 0, model, offset, bytes.length);
        assertThat(read(overlay, 0, size)).isEqualTo(model);
      }
      assertThat(overlay.scratchFailure()).isEmpty();
    }
  }

  @Test
  void distinguishesBaseFailureFromScratchFailure() throws IOException {
    var base = new MemoryDevice(SIZE);
    try (var overlay = new OverlayDevice(base, new MemoryDevice(SIZE))) {
      base.close();
      assertThatThrownBy(() -> overlay.write(1, MemorySegment.ofArray(new byte[1])))
          .isInstanceOf(StorageException.Unavailable.class);

      assertThat(overlay.baseFailure()).isPresent();
      assertThat(overlay.scratchFailure()).isEmpty();
    }
  }

  @Test
  void onlyWrittenPagesUseScratchSpace() throws IOException {
    long size = 1L << 50;
    var one = MemorySegment.ofArray(new byte[] {7});

    try (var overlay = new OverlayDevice(new MemoryDevice(size), new MemoryDevice(8192))) {
      overlay.write(size - 1, one);
      overlay.write(0, one);
      assertThatThrownBy(() -> overlay.write(4096, one))
          .isInstanceOf(StorageException.OutOfSpace.class);
      overlay.write(1, one);

      assertThat(read(overlay, 0, 3)).containsExactly(7, 7, 0);
      assertThat(read(overlay, size - 2, 2)).containsExactly(0, 7);
      assertThat(overlay.scratchFailure()).containsInstanceOf(StorageException.OutOfSpace.class);
    }
  }
}
