package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.BuildVersion;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.StorageDirectories;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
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

/// The contents of `server.json` in a served directory, which commands use to find the server.
///
/// @param instance identifies the server process
/// @param pid the process ID
/// @param restHost the REST listener's host
/// @param restPort the REST listener's port
/// @param nbdSocket the NBD Unix socket, or null
/// @param nbdHost the NBD TCP host, or null
/// @param nbdPort the NBD TCP port, or null
/// @param networkNamespace the namespace in which the addresses are valid, or null if unknown
public record RunningServerInfo(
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
  /// The default name of the NBD socket in the directory.
  public static final String SOCKET = StorageDirectories.NBD_SOCKET;

  /// The timeout of the liveness check. A dead server refuses at once, so only a stopped or
  /// overloaded one is waited for.
  static final Duration HEALTH_TIMEOUT = Duration.ofMinutes(1);

  /// The field with the device and inode of the directory. A path would differ in a container.
  private static final String DIRECTORY_INODE = "directoryInode";

  private static final String FILE = StorageDirectories.SERVER_FILE;
  private static final int MAX_BYTES = 1 << 16;

  /// Finds the running server of a directory. Ignores the file of a killed server, whose port is
  /// closed or used by another instance, and the file in a copy of a served directory.
  ///
  /// @throws StorageException.Busy if the server holds the pool but does not respond, or runs in
  ///   another network namespace
  /// @throws StorageException.Denied if the file is not trusted
  public static Optional<RunningServerInfo> find(Path directory) throws IOException {
    return find(directory, HEALTH_TIMEOUT);
  }

  static Optional<RunningServerInfo> find(Path directory, Duration healthTimeout)
      throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      var written = read(dir, directory);
      return written.isPresent() && written.get().isAlive(dir, directory, healthTimeout)
          ? written
          : Optional.empty();
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// Reads the file without contacting the server, which may have been killed or be stopping.
  ///
  /// @throws StorageException.Denied if the file is not trusted
  public static Optional<RunningServerInfo> recorded(Path directory) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      return read(dir, directory);
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private static Optional<RunningServerInfo> read(TrustedDirectory dir, Path directory)
      throws IOException {
    try {
      var fields = fields(Json.read(dir.read(FILE, MAX_BYTES)));
      var inode = fields.remove(DIRECTORY_INODE);
      return inode == null || inode.equals(inode(directory))
          ? Optional.of(JsonRecordMapper.fromTree(fields, RunningServerInfo.class))
          : Optional.empty();
    } catch (InvalidJsonException _) {
      return Optional.empty(); // truncated by a power failure
    }
  }

  private static Map<Object, Object> fields(@Nullable Object tree) {
    return tree instanceof Map<?, ?> fields ? new LinkedHashMap<>(fields) : new LinkedHashMap<>();
  }

  private static String inode(Path directory) throws IOException {
    var numbers = Files.readAttributes(directory, "unix:dev,ino");
    return numbers.get("dev") + ":" + numbers.get("ino");
  }

  /// Contacts the server even if its PID does not exist here: a container has its own PID
  /// namespace.
  private boolean isAlive(TrustedDirectory dir, Path directory, Duration limit) throws IOException {
    if (networkNamespace != null && !networkNamespace.equals(NetworkNamespace.CURRENT)) {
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
          ("the server for %s (process %d) is running but not responding; check whether it"
                  + " is suspended or overloaded")
              .formatted(directory, pid));
    } catch (IOException _) {
      return false;
    }
  }

  /// A server in another network namespace is unreachable, but its process or Unix socket shows
  /// that it is running.
  private void requireGone(String namespace, TrustedDirectory dir, Path directory)
      throws IOException {
    boolean isVisible = namespace.equals(NetworkNamespace.of(pid));
    if (isVisible || hasListeningSocket(dir, directory)) {
      throw new StorageException.Busy(
          ("cannot reach the server for %s because it runs in another network namespace;"
                  + " run this command %s")
              .formatted(
                  directory,
                  isVisible
                      ? "under 'nsenter --net --target %d'".formatted(pid)
                      : "in that namespace, for example with 'podman exec' or 'docker exec'"));
    }
  }

  private static boolean hasListeningSocket(TrustedDirectory dir, Path directory)
      throws IOException {
    return dir.exists(SOCKET) && UnixSockets.isListening(directory.resolve(SOCKET));
  }

  /// Checks that this server is alive.
  ///
  /// @throws IOException if no server or a different one responds
  void requireAlive(Duration limit) throws IOException {
    if (!PoolServerClient.health(rest(), limit).instance().equals(instance)) {
      throw new IOException("a different server is listening on the pool server's port");
    }
  }

  /// Inventories and changes are exchanged in a form that only one version understands.
  void requireSameVersion(Path directory) throws StorageException {
    var own = BuildVersion.current();
    if (!version.equals(own)) {
      throw new StorageException.Unsupported(
          ("the server for %s (process %d) runs Lumeo %s, but this program is Lumeo %s; restart"
                  + " the server, so that both run the same version")
              .formatted(directory, pid, HumanFormat.sanitize(version), own));
    }
  }

  InetSocketAddress rest() {
    return new InetSocketAddress(restHost, restPort);
  }

  /// The NBD address, if NBD is enabled.
  Optional<SocketAddress> nbd() {
    if (nbdSocket != null) {
      return Optional.of(UnixDomainSocketAddress.of(nbdSocket));
    }
    return nbdHost == null || nbdPort == null
        ? Optional.empty()
        : Optional.of(new InetSocketAddress(nbdHost, nbdPort));
  }

  /// Writes the file atomically, since a command may be reading it.
  ///
  /// @throws IOException if the directory is untrusted or not writable
  public void write(Path directory) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      var fields = JsonRecordMapper.fields(this);
      fields.put(DIRECTORY_INODE, inode(directory));
      dir.write(
          FILE,
          (Json.writePretty(fields) + "\n").getBytes(StandardCharsets.UTF_8),
          TrustedDirectory.READABLE);
    }
  }

  /// Deletes the file if it still describes this server.
  public void remove(Path directory) throws IOException {
    try (var dir = TrustedDirectory.open(directory)) {
      if (read(dir, directory).filter(written -> written.instance().equals(instance)).isPresent()) {
        dir.delete(FILE);
      }
    } catch (NoSuchFileException _) {
      return; // already gone
    }
  }
}
