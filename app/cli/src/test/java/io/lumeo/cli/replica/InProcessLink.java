package io.lumeo.cli.replica;

import io.lumeo.service.remote.PoolTransport;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/// A connection to a server on another thread, which counts its bytes and can break.
final class InProcessLink implements PoolTransport {
  /// The traffic of all connections between two machines.
  static final class Traffic {
    final AtomicLong bytes = new AtomicLong();

    /// The connection that passes this count breaks, and later ones work.
    final AtomicLong breaksAt = new AtomicLong(Long.MAX_VALUE);
  }

  /// The other end.
  interface Server {
    void serve(InputStream in, OutputStream out) throws IOException, InterruptedException;
  }

  private final Pipe requests = Pipe.open();
  private final Pipe replies = Pipe.open();
  private final Traffic traffic;
  private final Thread thread;
  private volatile Optional<String> failure = Optional.empty();

  InProcessLink(Traffic traffic, Server server) throws IOException {
    this.traffic = traffic;
    thread = Thread.ofPlatform().daemon().unstarted(() -> run(server));
    thread.start();
  }

  @Override
  public InputStream input() {
    return Channels.newInputStream(replies.source());
  }

  @Override
  public OutputStream output() {
    return counted(requests);
  }

  /// Returns when the server has closed its pool.
  @Override
  public Optional<String> close() {
    cut();
    try {
      thread.join();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return failure;
  }

  private void run(Server server) {
    try {
      server.serve(Channels.newInputStream(requests.source()), counted(replies));
    } catch (IOException | InterruptedException e) {
      failure = Optional.ofNullable(e.getMessage());
    } finally {
      cut();
    }
  }

  private void cut() {
    try {
      for (var pipe : List.of(requests, replies)) {
        pipe.sink().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private OutputStream counted(Pipe pipe) {
    return new FilterOutputStream(Channels.newOutputStream(pipe.sink())) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        long excess = traffic.bytes.addAndGet(length) - traffic.breaksAt.get();
        if (excess > 0) {
          traffic.breaksAt.set(Long.MAX_VALUE);
          out.write(bytes, offset, (int) Math.max(0, length - excess));
          cut();
          throw new IOException("the link broke");
        }
        out.write(bytes, offset, length);
      }
    };
  }
}
