package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.storage.StorageFailure;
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
class ChangeLocksTest {
  @TempDir Path directory;

  @Test
  void whoComesLaterInThisProcessWaits() throws Exception {
    var locks = new ChangeLocks(directory);
    var order = new ArrayBlockingQueue<String>(2);
    var held = locks.take("u", "pool p");
    var second =
        Thread.ofVirtual()
            .start(() -> {
              try (var _ = locks.take("u", "pool p")) {
                order.add("second");
              } catch (StorageFailure e) {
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
  void aLockThatCannotBeMadeSaysWhereAndLeavesNobodyWaiting() throws Exception {
    var obstacle = Files.createFile(directory.resolve("locks"));
    var locks = new ChangeLocks(obstacle);
    assertThatThrownBy(() -> locks.takeIfFree("u", "pool p"))
        .isInstanceOf(StorageFailure.CommandFailed.class)
        .hasMessageStartingWith("cannot lock pool p by " + obstacle.resolve("u.lock"));
    Files.delete(obstacle);
    var another =
        new FutureTask<>(() -> {
          try (var _ = locks.takeIfFree("u", "pool p").orElseThrow()) {
            return locks.known();
          }
        });
    Thread.ofVirtual().start(another);
    assertThat(another.get()).containsExactly("u");
  }

  @Test
  void anotherWriterIsRefusedByItsNumberAndAnotherPoolIsFree() throws StorageFailure {
    try (var _ = new ChangeLocks(directory).take("u", "pool p")) {
      assertThatThrownBy(() -> new ChangeLocks(directory, Duration.ZERO).take("u", "pool p"))
          .isInstanceOf(StorageFailure.Busy.class)
          .hasMessageContaining(
              "pool p is being changed by process " + ProcessHandle.current().pid());
      new ChangeLocks(directory).take("v", "pool q").close();
    }
    new ChangeLocks(directory).take("u", "pool p").close();
  }

  @Test
  void whatIsLockedOrWasLeftIsKnownUntilItIsForgotten() throws StorageFailure {
    var locks = new ChangeLocks(directory.resolve("locks"));
    assertThat(locks.known()).isEmpty();
    locks.take("u", "pool p").close();
    assertThat(locks.known()).containsExactly("u");
    locks.forget("u");
    assertThat(locks.known()).isEmpty();
  }

  @Test
  void anotherWriterIsWaitedFor() throws Exception {
    var held = new ChangeLocks(directory).take("u", "pool p");
    var waiting = new FutureTask<>(this::takeAndGiveUp);
    var waiter = Thread.ofVirtual().start(waiting);
    while (waiter.isAlive() && waiter.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    held.close();
    assertThat(waiting.get()).isTrue();
  }

  private boolean takeAndGiveUp() throws StorageFailure {
    try (var _ = new ChangeLocks(directory).take("u", "pool p")) {
      return true;
    }
  }

  @Test
  void whoAsksInVainInThisProcessLeavesTheKernelsLock() throws Exception {
    try (var _ = new ChangeLocks(directory).take("u", "pool p")) {
      assertThat(new ChangeLocks(directory).takeIfFree("u", "pool p")).isEmpty();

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
  void noLinkInThePlaceOfAFileIsFollowed() throws Exception {
    var precious = Files.writeString(directory.resolve("precious"), "kept");
    var locks = new ChangeLocks(directory);
    Files.createSymbolicLink(directory.resolve("u.lock"), precious);
    for (var attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> locks.take("u", "pool p"))
          .isInstanceOf(StorageFailure.CommandFailed.class)
          .hasMessageContainingAll("cannot lock pool p", "is a link");
    }
    StateFiles.write(Files.createSymbolicLink(directory.resolve("mark"), precious), "marked");

    assertThat(precious).hasContent("kept");
    assertThat(directory.resolve("mark")).hasContent("marked");
  }

  @Test
  void whoWaitsCanBeInterrupted() throws Exception {
    var locks = new ChangeLocks(directory);
    var said = new ArrayBlockingQueue<String>(1);
    try (var _ = locks.take("u", "pool p")) {
      var waiting =
          Thread.ofVirtual()
              .start(() -> {
                try (var _ = locks.take("u", "pool p")) {
                  said.add("taken");
                } catch (StorageFailure e) {
                  said.add(e.getMessage());
                }
              });
      waiting.interrupt();
      waiting.join();
    }
    assertThat(said.poll()).contains("interrupted while waiting for pool p");
  }

  @Test
  void aDirectoryThatCannotBeMadeIsSaid() throws IOException {
    var file = Files.writeString(directory.resolve("file"), "in the way");
    assertThatThrownBy(() -> new ChangeLocks(file).take("u", "pool p"))
        .isInstanceOf(StorageFailure.CommandFailed.class)
        .hasMessageContaining("pool p");
  }
}
