package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.SocketAddressFormatter;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/// A listening socket of the NBD server, with its accept thread.
final class NbdListener {
  private static final int BACKLOG = 128;
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");
  private static final long RETRY_DELAY_NANOS = Duration.ofMillis(100).toNanos();
  private static final System.Logger LOG = System.getLogger(NbdListener.class.getName());

  private final ServerSocketChannel channel;
  private final SocketAddress address;

  private NbdListener(ServerSocketChannel channel) throws IOException {
    this.channel = channel;
    this.address = channel.getLocalAddress();
  }

  static NbdListener open(SocketAddress address) throws IOException {
    boolean unix = address instanceof UnixDomainSocketAddress;
    var channel =
        unix ? ServerSocketChannel.open(StandardProtocolFamily.UNIX) : ServerSocketChannel.open();
    try {
      if (address instanceof UnixDomainSocketAddress unixAddress) {
        removeStaleSocket(unixAddress);
      } else {
        channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      }
      channel.bind(address, BACKLOG);
      if (address instanceof UnixDomainSocketAddress unixAddress) {
        // Write access to the socket grants access to the disks, so do not rely on the umask.
        Files.setPosixFilePermissions(unixAddress.getPath(), OWNER_ONLY);
      }
      return new NbdListener(channel);
    } catch (IOException | RuntimeException e) {
      channel.close();
      if (e instanceof StorageException known) {
        throw known;
      }
      throw new IOException(
          "Cannot listen on %s: %s"
              .formatted(SocketAddressFormatter.format(address), e.getMessage()),
          e);
    }
  }

  SocketAddress address() {
    return address;
  }

  private String text() {
    return SocketAddressFormatter.format(address);
  }

  void start(BiConsumer<SocketChannel, SocketAddress> accept) {
    Thread.ofPlatform().daemon().name("nbd-listen " + text()).start(() -> run(accept));
  }

  void close() {
    if (!channel.isOpen()) {
      return; // the path may be another server's by now
    }
    try {
      channel.close();
      if (address instanceof UnixDomainSocketAddress unix) {
        Files.deleteIfExists(unix.getPath());
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "Closing " + text() + " failed", e);
    }
  }

  private void run(BiConsumer<SocketChannel, SocketAddress> accept) {
    while (channel.isOpen()) {
      try {
        var client = channel.accept();
        accept.accept(client, client.getRemoteAddress());
      } catch (ClosedChannelException _) {
        return; // the server is stopping
      } catch (IOException | RuntimeException | Error e) {
        // Too many open files, or no memory for a thread: transient, until other connections end.
        LOG.log(Level.WARNING, "Accepting a connection on " + text() + " failed", e);
        LockSupport.parkNanos(RETRY_DELAY_NANOS);
      }
    }
  }

  /// Removes the socket file of a dead server. A socket that accepts connections is in use.
  private static void removeStaleSocket(UnixDomainSocketAddress address) throws IOException {
    var path = address.getPath();
    if (!isSocket(path)) {
      return; // nothing there, or a file that bind will not replace
    }
    try (var probe = SocketChannel.open(address)) {
      throw new StorageException.Busy(
          "The socket %s is in use by another server; stop it or listen elsewhere"
              .formatted(probe.getRemoteAddress()));
    } catch (ConnectException _) {
      Files.delete(path); // no process is listening
    }
  }

  private static boolean isSocket(Path path) throws IOException {
    return Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        && Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
            .isOther();
  }
}
