package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channel;
import java.nio.channels.Pipe;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Streams data to or from one long-running command, since over ssh a command per buffer would cost
/// more than the data. Not thread-safe.
final class DeviceStream {
  private final HostCommandRunner host;
  private final Pipe pipe;
  private final FutureTask<String> command;
  private long position;

  private DeviceStream(
      HostCommandRunner host, Pipe pipe, FutureTask<String> command, long position) {
    this.host = host;
    this.pipe = pipe;
    this.command = command;
    this.position = position;
  }

  /// Starts a command to read from.
  ///
  /// @param position the device offset at which its output begins
  static DeviceStream openForReading(HostCommandRunner host, HostCommand command, long position)
      throws StorageException {
    var pipe = pipe();
    return start(host, pipe, command.withSink(pipe.sink()), pipe.sink(), position);
  }

  /// Starts a command to write to.
  static DeviceStream openForWriting(HostCommandRunner host, HostCommand command, long position)
      throws StorageException {
    var pipe = pipe();
    return start(host, pipe, command.withSource(pipe.source()), pipe.source(), position);
  }

  private static Pipe pipe() throws CommandFailed {
    try {
      return Pipe.open();
    } catch (IOException e) {
      throw new CommandFailed("cannot create a pipe: " + e.getMessage(), e);
    }
  }

  /// @param end the command's end of the pipe, closed when it exits
  private static DeviceStream start(
      HostCommandRunner host, Pipe pipe, HostCommand command, Channel end, long position) {
    var task =
        new FutureTask<>(() -> {
          try (end) {
            return host.expectSuccess(command);
          }
        });
    Thread.ofPlatform().daemon().name(command.program() + " of a volume").start(task);
    return new DeviceStream(host, pipe, task, position);
  }

  /// The device offset of the next read or write.
  long position() {
    return position;
  }

  ByteBuffer read(int lengthBytes) throws StorageException {
    var bytes = ByteBuffer.allocate(lengthBytes);
    try {
      int read;
      do {
        read = pipe.source().read(bytes);
      } while (read >= 0 && bytes.hasRemaining());
    } catch (IOException e) {
      throw interrupted(e);
    }
    if (bytes.hasRemaining()) {
      await();
      throw new CommandFailed(
          "short read from a volume on %s: %d of %d bytes; check the kernel log on that host"
              .formatted(host.host(), bytes.position(), lengthBytes));
    }
    position += lengthBytes;
    return bytes.flip();
  }

  void write(ByteBuffer bytes) throws StorageException {
    position += bytes.remaining();
    var rest = bytes.duplicate();
    try {
      while (rest.hasRemaining()) {
        pipe.sink().write(rest);
      }
    } catch (IOException e) {
      if (!Thread.currentThread().isInterrupted()) {
        await(); // throws the error of a command that exited early
      }
      throw interrupted(e);
    }
  }

  private StorageException interrupted(IOException e) {
    return Thread.currentThread().isInterrupted()
        ? new Cancelled("the volume transfer on %s was interrupted".formatted(host.host()))
        : new CommandFailed(
            "the volume transfer on %s failed: %s".formatted(host.host(), e.getMessage()), e);
  }

  /// Closes the command's input and waits until all is written.
  void finish() throws StorageException {
    close(pipe.sink());
    await();
  }

  /// Stops reading. The command may then fail on its next write, which is ignored.
  void abandon() throws StorageException {
    close(pipe.source());
    try {
      await();
    } catch (CommandFailed | StorageException.Unavailable expected) {
      return;
    }
  }

  private static void close(Channel end) throws CommandFailed {
    try {
      end.close();
    } catch (IOException e) {
      throw new CommandFailed("cannot close a pipe: " + e.getMessage(), e);
    }
  }

  private void await() throws StorageException {
    try {
      command.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      command.cancel(true);
      Thread.currentThread().interrupt();
      throw new Cancelled("the volume transfer on %s was interrupted".formatted(host.host()));
    }
  }
}
