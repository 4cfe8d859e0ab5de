package io.lumeo.block.aio;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.linux.Epoll;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KernelQueueTest {
  private static final int PAGE = 4096;
  private static final int REQUESTS = 30;

  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private int attempts;

  @Test
  void eachRequestCompletesOnceAlthoughMemoryRunsOut(@TempDir Path directory) throws IOException {
    int flags = LinuxSyscalls.O_RDWR | LinuxSyscalls.O_CREAT;
    int file = LinuxSyscalls.open(directory.resolve("file").toString(), flags, 0600);
    var epoll = Epoll.open();
    var queue = new KernelQueue(epoll.eventDescriptor(), this::queueUnlessMemoryIsShort);
    List<Integer> completed = new ArrayList<>();
    for (int i = 0; i < REQUESTS; i++) {
      int page = i;
      boolean isRefused = page % 4 == 0;
      queue.add(
          IoQueue.Direction.WRITE,
          isRefused ? -1 : file,
          (long) page * PAGE,
          Arena.ofAuto().allocate(PAGE, PAGE),
          result -> {
            assertThat(result).isEqualTo(isRefused ? -Errno.EBADF : PAGE);
            completed.add(page);
          });
    }

    int failures = 0;
    while (tasks.size() < REQUESTS) {
      try {
        queue.submitBatch();
        queue.reap();
      } catch (OutOfMemoryError _) {
        failures++;
      }
    }
    tasks.forEach(Runnable::run);

    assertThat(failures).isPositive();
    assertThat(completed)
        .containsExactlyInAnyOrderElementsOf(IntStream.range(0, REQUESTS).boxed().toList());
    queue.close();
    epoll.close();
    assertThat(LinuxSyscalls.close(file)).isZero();
  }

  private void queueUnlessMemoryIsShort(Runnable task) {
    if (++attempts % 3 == 0) {
      throw new OutOfMemoryError("injected");
    }
    tasks.add(task);
  }
}
