package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// One writer per pool.
class PoolLockManagerTest {
  @TempDir Path directory;

  @Test
  void aSecondThreadWaits() throws Exception {
    var locks = new PoolLockManager(directory);
    var order = new ArrayBlockingQueue<String>(2);
    var held = locks.acquire("u", "pool p");
    var second =
        Thread.ofVirtual()
            .start(() -> {
              try (var _ = locks.acquire("u", "pool p")) {
                order.add("second");
              } catch (StorageException e) {
                order.add(e.getMessage());
              }
            });
    order.add("first");
    held.close();
    second.join();
    assertThat(order.poll(1, TimeUnit.SECONDS)).isEqualTo("first");
    assertThat(order.poll(1, TimeUnit.SECONDS)).isEqualTo("second");
  }

  @Test
  void onlyTheOwningThreadHoldsALock() throws Exception {
    var locks = new PoolLockManager(directory);
    var otherThread = new FutureTask<>(() -> locks.isHeldByCurrentThread("u"));
    try (var _ = locks.acquire("u", "pool p")) {
      Thread.startVirtualThread(otherThread);
      assertThat(otherThread.get()).isFalse();
      assertThat(locks.isHeldByCurrentThread("u")).isTrue();
      assertThat(locks.isHeldByCurrentThread("v")).isFalse();
    }
    assertThat(locks.isHeldByCurrentThread("u")).isFalse();
  }

  @Test
  void aFailedLockNamesItsFileAndBlocksNoThread() throws Exception {
    var obstacle = Files.createFile(directory.resolve("locks"));
    var locks = new PoolLockManager(obstacle);
    assertThatThrownBy(() -> locks.tryAcquire("u", "pool p"))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageStartingWith("cannot lock pool p using " + obstacle.resolve("u.lock"));
    Files.delete(obstacle);
    var another =
        new FutureTask<>(() -> {
          try (var _ = locks.tryAcquire("u", "pool p").orElseThrow()) {
            return locks.list();
          }
        });
    Thread.ofVirtual().start(another);
    assertThat(another.get()).containsExactly("u");
  }

  @Test
  void aConflictNamesThePidAndAffectsOnlyOnePool() throws StorageException {
    try (var _ = new PoolLockManager(directory).acquire("u", "pool p")) {
      assertThatThrownBy(() -> new PoolLockManager(directory, Duration.ZERO).acquire("u", "pool p"))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining(
              "pool p is being changed by process " + ProcessHandle.current().pid());
      new PoolLockManager(directory).acquire("v", "pool q").close();
    }
    new PoolLockManager(directory).acquire("u", "pool p").close();
  }

  @Test
  void listsLocksUntilTheyAreDeleted() throws StorageException {
    var locks = new PoolLockManager(directory.resolve("locks"));
    assertThat(locks.list()).isEmpty();
    locks.acquire("u", "pool p").close();
    assertThat(locks.list()).containsExactly("u");
    locks.delete("u");
    assertThat(locks.list()).isEmpty();
  }

  @Test
  void anotherWriterIsWaitedFor() throws Exception {
    var held = new PoolLockManager(directory).acquire("u", "pool p");
    var waiting = new FutureTask<>(this::takeAndGiveUp);
    var waiter = Thread.ofVirtual().start(waiting);
    while (waiter.isAlive() && waiter.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    held.close();
    assertThat(waiting.get()).isTrue();
  }

  private boolean takeAndGiveUp() throws StorageException {
    try (var _ = new PoolLockManager(directory).acquire("u", "pool p")) {
      return true;
    }
  }

  @Test
  void aFailedAttemptKeepsTheKernelLock() throws Exception {
    try (var _ = new PoolLockManager(directory).acquire("u", "pool p")) {
      assertThat(new PoolLockManager(directory).tryAcquire("u", "pool p")).isEmpty();

      assertThat(descriptorsOf(directory.resolve("u.lock"))).containsPattern("(?m)^lock:.* WRITE ");
    }
  }

  /// The kernel's information on this process's descriptors of a file. A reader of `/proc/locks`
  /// may miss a line while other processes unlock.
  private static String descriptorsOf(Path file) throws IOException {
    var said = new StringBuilder();
    try (var descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (var one : descriptors) {
        if (one.toFile().getCanonicalFile().equals(file.toRealPath().toFile())) {
          said.append(Files.readString(Path.of("/proc/self/fdinfo").resolve(one.getFileName())));
        }
      }
    }
    return said.toString();
  }

  @Test
  void doesNotFollowSymlinks() throws Exception {
    var precious = Files.writeString(directory.resolve("precious"), "kept");
    var locks = new PoolLockManager(directory);
    Files.createSymbolicLink(directory.resolve("u.lock"), precious);
    for (var attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> locks.acquire("u", "pool p"))
          .isInstanceOf(StorageException.CommandFailed.class)
          .hasMessageContainingAll("cannot lock pool p", "is a link");
    }
    StateFileWriter.write(Files.createSymbolicLink(directory.resolve("mark"), precious), "marked");

    assertThat(precious).hasContent("kept");
    assertThat(directory.resolve("mark")).hasContent("marked");
  }

  @Test
  void waitingIsInterruptible() throws Exception {
    var locks = new PoolLockManager(directory);
    var said = new ArrayBlockingQueue<String>(1);
    try (var _ = locks.acquire("u", "pool p")) {
      var waiting =
          Thread.ofVirtual()
              .start(() -> {
                try (var _ = locks.acquire("u", "pool p")) {
                  said.add("taken");
                } catch (StorageException e) {
                  said.add(e.getMessage());
                }
              });
      waiting.interrupt();
      waiting.join();
    }
    assertThat(said.poll()).contains("interrupted while waiting for pool p");
  }

  @Test
  void reportsAnUncreatableDirectory() throws IOException {
    var file = Files.writeString(directory.resolve("file"), "in the way");
    assertThatThrownBy(() -> new PoolLockManager(file).acquire("u", "pool p"))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("pool p");
  }
}
