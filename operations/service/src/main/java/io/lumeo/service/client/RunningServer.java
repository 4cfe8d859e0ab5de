package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.InvalidJson;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.Records;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The file `server.json` in a served directory, by which commands find the server.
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

  /// The timeout of the liveness check. A dead server refuses at once, so only a stopped or
  /// overloaded one is waited for.
  static final Duration HEALTH_LIMIT = Duration.ofMinutes(1);

  /// The field with the device and inode of the directory. A path would differ in a container.
  private static final String DIRECTORY_INODE = "directoryInode";

  private static final String FILE = "server.json";
  private static final int MAX_BYTES = 1 << 16;

  /// The server of a directory, if one is running. What a killed server left behind is ignored:
  /// nobody has its port, or not the instance that wrote the file. So is the file in a copy of a
  /// served directory: that server has the original.
  ///
  /// @throws StorageException.Busy if it runs and does not answer, or runs in another network
  ///   namespace. That is no reason to take it for gone: it has the pool
  /// @throws StorageException.Denied if the file is not trusted
  public static Optional<RunningServer> find(Path directory) throws IOException {
    return find(directory, HEALTH_LIMIT);
  }

  static Optional<RunningServer> find(Path directory, Duration healthLimit) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      var written = read(dir, directory);
      return written.isPresent() && written.get().isAlive(dir, directory, healthLimit)
          ? written
          : Optional.empty();
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private static Optional<RunningServer> read(TrustedDirectory dir, Path directory)
      throws IOException {
    try {
      var fields = fields(Json.read(dir.read(FILE, MAX_BYTES)));
      var inode = fields.remove(DIRECTORY_INODE);
      return inode == null || inode.equals(inode(directory))
          ? Optional.of(Records.fromTree(fields, RunningServer.class))
          : Optional.empty();
    } catch (InvalidJson _) {
      return Optional.empty(); // as a power cut leaves it
    }
  }

  private static Map<Object, Object> fields(@Nullable Object tree) {
    return tree instanceof Map<?, ?> fields ? new LinkedHashMap<>(fields) : new LinkedHashMap<>();
  }

  private static String inode(Path directory) throws IOException {
    var numbers = Files.readAttributes(directory, "unix:dev,ino");
    return numbers.get("dev") + ":" + numbers.get("ino");
  }

  /// It is asked even if there is no such process here: a container numbers its own.
  private boolean isAlive(TrustedDirectory dir, Path directory, Duration limit) throws IOException {
    if (networkNamespace != null && !networkNamespace.equals(NetworkNamespace.OWN)) {
      requireGone(networkNamespace, dir, directory);
      return false;
    }
    try {
      requireAlive(limit);
      return true;
    } catch (SocketTimeoutException _) {
      if (ProcessHandle.of(pid).isEmpty() && !hasListeningSocket(dir, directory)) {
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
  private void requireGone(String namespace, TrustedDirectory dir, Path directory)
      throws IOException {
    boolean isVisible = namespace.equals(NetworkNamespace.of(pid));
    if (isVisible || hasListeningSocket(dir, directory)) {
      throw new StorageException.Busy(
          "the server of %s runs in another network namespace and cannot be reached from here; run this command %s"
              .formatted(
                  directory,
                  isVisible
                      ? "there, after 'nsenter --net --target %d'".formatted(pid)
                      : "where the server runs, as with 'podman exec' or 'docker exec'"));
    }
  }

  private static boolean hasListeningSocket(TrustedDirectory dir, Path directory)
      throws IOException {
    if (!dir.has(SOCKET)) {
      return false;
    }
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve(SOCKET)))) {
      return true;
    } catch (IOException _) {
      return false; // left by a server that was killed
    }
  }

  /// Asks it whether it lives.
  ///
  /// @throws IOException if nobody answers, or another
  void requireAlive(Duration limit) throws IOException {
    if (!ServerClient.health(rest(), limit).instance().equals(instance)) {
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
    try (var dir = TrustedDirectory.open(directory)) {
      var fields = Records.fields(this);
      fields.put(DIRECTORY_INODE, inode(directory));
      dir.write(
          FILE,
          (Json.pretty(fields) + "\n").getBytes(StandardCharsets.UTF_8),
          TrustedDirectory.READABLE);
    }
  }

  /// Takes the word back, if it is still ours.
  public void remove(Path directory) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      if (read(dir, directory).filter(written -> written.instance().equals(instance)).isPresent()) {
        dir.delete(FILE);
      }
    } catch (NoSuchFileException _) {
      return; // as wanted
    }
  }
}
