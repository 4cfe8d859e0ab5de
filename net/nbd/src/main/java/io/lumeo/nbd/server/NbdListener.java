package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.block.linux.PeerProcess;
import io.lumeo.block.linux.PeerProcess.PeerCredentials;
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
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A listening socket of the NBD server, with its accept thread.
final class NbdListener {
  private static final int BACKLOG = 128;
  private static final String EVERYONE = "rw-rw-rw-";
  private static final Path USER_ID_MAP = Path.of("/proc/self/uid_map");
  private static final long RETRY_DELAY_NANOS = Duration.ofMillis(100).toNanos();
  private static final System.Logger LOG = System.getLogger(NbdListener.class.getName());

  private final ServerSocketChannel channel;
  private final SocketAddress address;

  /// Whether every user can connect, so that each client's credentials must be checked.
  private final boolean isShared;

  /// The receiver of accepted connections.
  interface Acceptor {
    /// Takes over a connection.
    ///
    /// @param otherUser null for a client that may use all exports
    void accept(SocketChannel channel, SocketAddress from, @Nullable PeerCredentials otherUser);
  }

  private NbdListener(ServerSocketChannel channel, boolean isShared) throws IOException {
    this.isShared = isShared;
    this.channel = channel;
    this.address = channel.getLocalAddress();
  }

  static NbdListener open(SocketAddress address, boolean shared) throws IOException {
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
      if (!unix) {
        // For resetting half-open connections. It is set after binding, so that a second server
        // still cannot use this port.
        channel.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      }
      boolean isShared = shared && canIdentifyUsers();
      if (address instanceof UnixDomainSocketAddress unixAddress) {
        // Write access to an unshared socket grants access to the disks, so do not rely on the
        // umask.
        TrustedDirectory.setSocketPermissions(
            unixAddress.getPath(), isShared ? EVERYONE : TrustedDirectory.PRIVATE);
      }
      return new NbdListener(channel, isShared);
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

  void start(Acceptor accept) {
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

  /// Stops accepting, and leaves the path to whoever has it now.
  void abandon() throws IOException {
    channel.close();
  }

  /// Whether it is a Unix socket whose file has been deleted or replaced by another kind of file.
  boolean hasLostFile() throws IOException {
    return channel.isOpen()
        && address instanceof UnixDomainSocketAddress unix
        && !isSocket(unix.getPath());
  }

  private void run(Acceptor accept) {
    while (channel.isOpen()) {
      try {
        handOver(channel.accept(), accept);
      } catch (ClosedChannelException _) {
        return; // the server is stopping
      } catch (IOException | RuntimeException | Error e) {
        // Too many open files, or no memory for a thread: transient, until other connections end.
        LOG.log(Level.WARNING, "Accepting a connection on " + text() + " failed", e);
        LockSupport.parkNanos(RETRY_DELAY_NANOS);
      }
    }
  }

  private void handOver(SocketChannel client, Acceptor acceptor) throws IOException {
    try {
      var peer = isShared ? PeerProcess.credentialsOf(ChannelDescriptors.of(client)) : null;
      boolean isOwner = peer == null || TrustedDirectory.isCallerOrRoot(peer.uid());
      acceptor.accept(client, client.getRemoteAddress(), isOwner ? null : peer);
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  /// In a user namespace, all users that it does not map appear as the same one.
  private static boolean canIdentifyUsers() throws IOException {
    return Files.isReadable(USER_ID_MAP)
        && Files.readString(USER_ID_MAP).matches("\\s*0\\s+0\\s+4294967295\\s*");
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
