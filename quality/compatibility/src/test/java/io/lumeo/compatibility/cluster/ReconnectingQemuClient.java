package io.lumeo.compatibility.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;

/// A `qemu-io` client that reconnects like a virtual machine. It writes, flushes and reads, and
/// fails the test if a call fails or a read differs from the last write.
final class ReconnectingQemuClient implements AutoCloseable {
  static final long VOLUME_BYTES = 1L << 30;

  private static final String PROMPT = "qemu-io> ";
  private static final int PLACES = 64;

  private final Process qemu;
  private final int[] patterns = new int[PLACES];
  private final Random random = new Random(1);

  ReconnectingQemuClient(Path socket, String volume) throws IOException {
    var options = "driver=nbd,server.type=unix,server.path=%s,export=%s,reconnect-delay=300";
    qemu =
        new ProcessBuilder(
                ExternalTool.find("qemu-io").toString(),
                "--cache=writeback",
                "--image-opts",
                options.formatted(socket, volume))
            .redirectErrorStream(true)
            .start();
    assertThat(answer()).isEmpty();
  }

  /// Does one write, one read and an occasional flush.
  synchronized void step() throws IOException {
    write();
    read(random.nextInt(PLACES));
    if (random.nextInt(8) == 0) {
      assertThat(ask("flush")).isEmpty();
    }
  }

  void write() throws IOException {
    int place = random.nextInt(PLACES);
    patterns[place] = 1 + random.nextInt(255);
    assertThat(ask("write", place)).startsWith("wrote 65536/65536");
  }

  void readAll() throws IOException {
    for (int place = 0; place < PLACES; place++) {
      read(place);
    }
  }

  /// `qemu-io` reports a failed flush only in its exit code.
  @Override
  public void close() throws IOException {
    qemu.getOutputStream().close();
    assertThat(qemu.onExit().join().exitValue()).isZero();
  }

  private void read(int place) throws IOException {
    assertThat(ask("read", place)).startsWith("read 65536/65536");
  }

  private String ask(String verb, int place) throws IOException {
    return ask("%s -P %d %d 64k".formatted(verb, patterns[place], place * (VOLUME_BYTES / PLACES)));
  }

  private String ask(String command) throws IOException {
    qemu.getOutputStream().write((command + "\n").getBytes(UTF_8));
    qemu.getOutputStream().flush();
    return answer();
  }

  private String answer() throws IOException {
    var text = new StringBuilder();
    while (text.indexOf(PROMPT) < 0) {
      int next = qemu.getInputStream().read();
      assertThat(next).as("qemu-io has ended: %s", text).isNotNegative();
      text.append((char) next);
    }
    return text.substring(0, text.indexOf(PROMPT));
  }
}
