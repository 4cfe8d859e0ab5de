package io.lumeo.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class BoundedOutputCaptureTest {
  /// The pipe stays open, as when a child of the process has it.
  @Test
  void awaitsAStalledReaderWithoutTimeout() throws Exception {
    var goesOn = new CompletableFuture<Boolean>();
    try (var pipe = new PipedOutputStream()) {
      var readEnd = new PipedInputStream(pipe);
      pipe.write("last words".getBytes(UTF_8));
      var output = BoundedOutputCapture.start(readEnd, 100, () -> !goesOn.join());
      var seen =
          new FutureTask<>(() -> {
            output.awaitEnd();
            return new String(output.bytes(), UTF_8);
          });
      var caller = Thread.ofPlatform().start(seen);
      var settled = Set.of(Thread.State.WAITING, Thread.State.TERMINATED);
      await().forever().until(() -> settled.contains(caller.getState()));
      goesOn.complete(true);
      assertThat(seen.get()).isEqualTo("last words");
      assertThat(output.isTruncated()).isFalse();
    }
  }

  @Test
  void capturesOutputWrittenJustBeforeExit() throws Exception {
    try (var pipe = new PipedOutputStream()) {
      var output =
          BoundedOutputCapture.start(new PipedInputStream(pipe), 100, () -> writeAndExit(pipe));
      output.awaitEnd();
      assertThat(output.bytes()).containsExactly(7);
    }
  }

  private static boolean writeAndExit(PipedOutputStream pipe) {
    try {
      pipe.write(7);
      return false;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void unreadableOutputIsTruncated() throws Exception {
    var closed = InputStream.nullInputStream();
    closed.close();
    var output = BoundedOutputCapture.start(closed, 100, () -> false);
    output.awaitEnd();
    assertThat(output.isTruncated()).isTrue();
  }
}
