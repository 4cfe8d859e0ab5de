package io.lumeo.block.aio;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.Pipe;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IoLoopTest {
  private static final int PAGE = 4096;

  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final IoLoopGroup group =
      new IoLoopGroup(
          1, task -> Thread.ofPlatform().daemon().start(task), () -> ended.complete(true));
  private Pipe pipe;
  private IoLoop.Registration registration;
  private IoLoop loop;

  /// The handler runs only when the test ends.
  @BeforeEach
  void start() throws IOException {
    pipe = Pipe.open();
    registration = group.register(ChannelDescriptors.of(pipe.source()), _ -> registration.cancel());
    loop = registration.loop();
  }

  @AfterEach
  void loopEndsWithItsLastSocket() throws IOException {
    group.shutDown();
    assertThat(ended).isNotDone();
    registration.wake();
    assertThat(ended.join()).isTrue();
    pipe.source().close();
    pipe.sink().close();
  }

  @Test
  void blockedTasksDoNotStopLaterOnes() {
    var gate = new Semaphore(0);
    var passed = new Semaphore(0);
    for (int i = 0; i < 5; i++) {
      loop.execute(() -> {
        gate.acquireUninterruptibly();
        loop.execute(passed::release);
      });
    }
    loop.execute(() -> gate.release(5));

    passed.acquireUninterruptibly(5);
    assertThat(gate.availablePermits()).isZero();
  }

  @Test
  void requestsBeyondTheKernelsQueueAreRefusedAndTheOthersComplete(@TempDir Path directory) {
    int flags = LinuxSyscalls.O_RDWR | LinuxSyscalls.O_CREAT;
    int file = LinuxSyscalls.open(directory.resolve("file").toString(), flags, 0600);
    var results = new ArrayList<CompletableFuture<Long>>();
    for (int page = 0; page < 3 * KernelQueue.SLOTS; page++) {
      results.add(submit(IoQueue.Direction.WRITE, file, page, pageOf(page)));
    }

    assertThat(results.getFirst().join()).isEqualTo(PAGE);
    results.forEach(result -> assertThat(result.join()).isIn((long) PAGE, (long) -Errno.EAGAIN));
    for (int page = 0; page < results.size(); page++) {
      if (results.get(page).join() == PAGE) {
        var read = pageOf(page + 1);
        assertThat(submit(IoQueue.Direction.READ, file, page, read).join()).isEqualTo(PAGE);
        assertThat(read.mismatch(pageOf(page))).isEqualTo(-1);
      }
    }
    assertThat(LinuxSyscalls.close(file)).isZero();
  }

  @Test
  void requestThatTheKernelRefusesCompletesWithItsError() {
    assertThat(submit(IoQueue.Direction.READ, -1, 0, pageOf(0)).join()).isEqualTo(-Errno.EBADF);
  }

  private CompletableFuture<Long> submit(
      IoQueue.Direction direction, int file, int page, MemorySegment buffer) {
    var result = new CompletableFuture<Long>();
    loop.submit(direction, file, (long) page * PAGE, buffer, result::complete);
    return result;
  }

  private static MemorySegment pageOf(int value) {
    return Arena.ofAuto().allocate(PAGE, PAGE).fill((byte) value);
  }
}
