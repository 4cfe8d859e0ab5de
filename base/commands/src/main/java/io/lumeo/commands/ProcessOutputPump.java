package io.lumeo.commands;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;

/// Streams one output of a process to a sink. If the sink fails, the output is closed.
final class ProcessOutputPump {
  /// The capacity of a pipe.
  static final int BUFFER_BYTES = 64 << 10;

  private final Thread reader;

  private ProcessOutputPump(Thread reader) {
    this.reader = reader;
  }

  /// Starts streaming.
  static ProcessOutputPump start(WritableByteChannel sink, InputStream output) {
    // Not a virtual thread: reading a pipe would pin its carrier.
    return new ProcessOutputPump(
        Thread.ofPlatform().daemon().name("command output").start(() -> drain(output, sink)));
  }

  private static void drain(InputStream output, WritableByteChannel sink) {
    var buffer = new byte[BUFFER_BYTES];
    try (output) {
      for (int read = output.read(buffer); read >= 0; read = output.read(buffer)) {
        for (var rest = ByteBuffer.wrap(buffer, 0, read); rest.hasRemaining(); ) {
          sink.write(rest);
        }
      }
    } catch (IOException sinkFailed) {
      // The sink's owner already has the error, and the process gets a broken pipe.
      return;
    }
  }

  /// Waits until the sink has consumed all output or has failed; returns false on timeout.
  boolean awaitEnd(Duration timeout) throws InterruptedException {
    return reader.join(timeout);
  }
}
