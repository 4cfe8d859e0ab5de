package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What a server says of itself in `server.json` in the directory it serves, so that the commands
/// find it.
///
/// @param instance names the run of the server
/// @param pid its process
/// @param restHost where it answers REST
/// @param restPort where it answers REST
/// @param nbdSocket the Unix socket it serves NBD on, or null
/// @param nbdHost where it serves NBD over TCP, or null
/// @param nbdPort where it serves NBD over TCP, or null
/// @param networkNamespace in which its addresses hold, or null if that is not known
public record RunningServer(
    String instance,
    long pid,
    String restHost,
    int restPort,
    @Nullable String nbdSocket,
    @Nullable String nbdHost,
    @Nullable Integer nbdPort,
    String version,
    Instant startedAt,
    @Nullable String networkNamespace) {
  /// The name of the NBD socket in the directory, unless another place is chosen.
  public static final String SOCKET = "nbd.sock";

  private static final String FILE = "server.json";
  private static final int MAX_BYTES = 1 << 16;

  /// One in the network namespace of this process.
  public RunningServer(
      String instance,
      long pid,
      String restHost,
      int restPort,
      @Nullable String nbdSocket,
      @Nullable String nbdHost,
      @Nullable Integer nbdPort,
      String version,
      Instant startedAt) {
    this(
        instance,
        pid,
        restHost,
        restPort,
        nbdSocket,
        nbdHost,
        nbdPort,
        version,
        startedAt,
        NetworkNamespace.OWN);
  }

  /// The server of a directory, if one is running. What a killed server left behind is ignored:
  /// nobody has its port, or not the instance that wrote the file.
  ///
  /// @throws StorageException.Busy if it runs and does not answer, or runs in another network
  ///   namespace. That is no reason to take it for gone: it has the pool
  /// @throws StorageException.Denied if the file is not trusted
  public static Optional<RunningServer> find(Path directory) throws IOException {
    try (var folder = TrustedFolder.open(directory)) {
      var written = read(folder);
      return written.isPresent() && written.get().isAlive(folder, directory)
          ? written
          : Optional.empty();
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private static Optional<RunningServer> read(TrustedFolder folder) throws IOException {
    try {
      return Optional.of(
          Records.fromTree(Json.read(folder.read(FILE, MAX_BYTES)), RunningServer.class));
    } catch (StorageException.InvalidArgument _) {
      return Optional.empty(); // as a power cut leaves it
    }
  }

  /// It is asked even if there is no such process here: a container numbers its own.
  private boolean isAlive(TrustedFolder folder, Path directory) throws IOException {
    if (networkNamespace != null && !networkNamespace.equals(NetworkNamespace.OWN)) {
      requireGone(networkNamespace, folder, directory);
      return false;
    }
    try {
      requireAlive();
      return true;
    } catch (SocketTimeoutException _) {
      if (ProcessHandle.of(pid).isEmpty()) {
        return false;
      }
      throw new StorageException.Busy(
          "the server of %s, process %d, runs and does not answer; see whether it or this machine is stopped or overloaded"
              .formatted(directory, pid));
    } catch (IOException _) {
      return false;
    }
  }

  /// A server in another network namespace cannot be asked, but its process or its Unix socket
  /// shows that it runs.
  private void requireGone(String namespace, TrustedFolder folder, Path directory)
      throws IOException {
    boolean isVisible = namespace.equals(NetworkNamespace.of(pid));
    if (isVisible || (folder.has(SOCKET) && isListening(directory.resolve(SOCKET)))) {
      throw new StorageException.Busy(
          "the server of %s runs in another network namespace and cannot be reached from here; run this command %s"
              .formatted(
                  directory,
                  isVisible
                      ? "there, after 'nsenter --net --target %d'".formatted(pid)
                      : "where the server runs, as with 'podman exec' or 'docker exec'"));
    }
  }

  private static boolean isListening(Path socket) {
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return true;
    } catch (IOException _) {
      return false; // left by a server that was killed
    }
  }

  /// Asks it whether it lives.
  ///
  /// @throws IOException if nobody answers, or another
  void requireAlive() throws IOException {
    if (!RemoteVolumes.health(rest()).instance().equals(instance)) {
      throw new IOException("another server answers in its place");
    }
  }

  InetSocketAddress rest() {
    return new InetSocketAddress(restHost, restPort);
  }

  /// Where it serves volumes over NBD, if it does.
  Optional<SocketAddress> nbd() {
    if (nbdSocket != null) {
      return Optional.of(UnixDomainSocketAddress.of(nbdSocket));
    }
    return nbdHost == null || nbdPort == null
        ? Optional.empty()
        : Optional.of(new InetSocketAddress(nbdHost, nbdPort));
  }

  /// Says that the server is there. Whole or not at all: a command may be reading.
  public void write(Path directory) throws IOException {
    try (var folder = TrustedFolder.open(directory)) {
      folder.write(
          FILE,
          (Json.pretty(this) + "\n").getBytes(StandardCharsets.UTF_8),
          TrustedFolder.READABLE);
    }
  }

  /// Takes the word back, if it is still ours.
  public void remove(Path directory) throws IOException {
    try (var folder = TrustedFolder.open(directory)) {
      if (read(folder).filter(written -> written.instance().equals(instance)).isPresent()) {
        folder.delete(FILE);
      }
    } catch (NoSuchFileException _) {
      return; // as wanted
    }
  }
}
