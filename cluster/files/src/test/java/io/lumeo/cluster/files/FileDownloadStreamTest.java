package io.lumeo.cluster.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.Payload;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

class FileDownloadStreamTest {
  private static final int CHUNK = 16;
  private static final int CAPACITY = 40 * CHUNK;

  private final DownloadCache cache = new DownloadCache(CAPACITY);
  private final byte[] file = new byte[20 * CHUNK + 3];
  private long fetchedBytes;

  @SeededTest
  void anyNumberOfStalledDownloadsShareBoundedMemory(Random random) throws IOException {
    random.nextBytes(file);
    var positions = random.ints(1000, 0, file.length).toArray();
    var streams = Arrays.stream(positions).mapToObj(this::open).toList();
    for (int step = 0; step < 5000; step++) {
      int index = random.nextInt(1 + random.nextInt(positions.length));
      int from = positions[index];
      int length = random.nextInt(3 * CHUNK);
      positions[index] = Math.min(file.length, from + length);
      assertThat(streams.get(index).readNBytes(length))
          .isEqualTo(Arrays.copyOfRange(file, from, positions[index]));
      assertThat(cache.usedBytes()).isLessThanOrEqualTo(CAPACITY);
    }

    fetchedBytes = 0;
    assertThat(open(0)).hasBinaryContent(file);
    assertThat(fetchedBytes).as("a fast download reads nothing twice").isEqualTo(file.length);
    streams.forEach(FileDownloadStream::close);
    assertThat(cache.usedBytes()).isZero();
  }

  private Payload copy(long position, int length) {
    return Payload.copyOf(MemorySegment.ofArray(file).asSlice(position, length));
  }

  private FileDownloadStream open(int offset) {
    return new FileDownloadStream(
        cache,
        (position, length) -> {
          fetchedBytes += length;
          return CompletableFuture.completedFuture(
              List.of(
                  copy(position, length / 2), copy(position + length / 2, length - length / 2)));
        },
        () -> {},
        CHUNK,
        offset,
        file.length - offset);
  }
}
