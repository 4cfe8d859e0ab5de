package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.BoundedCall;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

/// Records, outside the pool's disk, on which file system this user has served a pool at a path.
///
/// A later start can then tell a pool that was deleted, whose file system is still there, from one
/// whose disk is not mounted. The record is in the user's XDG state directory, or in the service's.
public final class PoolLocationRecord {
  private static final System.Logger LOG = System.getLogger(PoolLocationRecord.class.getName());

  /// A hung home directory must not keep an existing pool from being served.
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final PoolFiles files;
  private final Path directory;
  private final Function<String, Optional<String>> variables;

  /// Where a directory is, or would be created.
  ///
  /// @param mountRoot the inode and creation time of the mount point, which unlike a device number
  ///   survive a reboot; empty if that cannot identify the file system, or its content is volatile
  /// @param inode that of the directory, or of its nearest ancestor that exists
  record Location(String directory, String mountPoint, String mountRoot, long inode) {
    boolean isOnFileSystemOf(Location other) {
      return mountPoint.equals(other.mountPoint)
          && (other.mountRoot.isEmpty() || mountRoot.equals(other.mountRoot));
    }

    /// Whether this is the directory that the other's mount had covered.
    boolean isBeneath(Location other) {
      return inode != other.inode
          && !mountPoint.equals(other.mountPoint)
          && Path.of(other.mountPoint).startsWith(mountPoint)
          && directory.equals(other.directory);
    }
  }

  /// Creates the record of a pool, which need not exist.
  public PoolLocationRecord(PoolFiles files, Function<String, Optional<String>> variables) {
    this.files = files;
    this.directory = files.metadata().toAbsolutePath().normalize().resolveSibling("");
    this.variables = variables;
  }

  /// Checks that a pool which is missing from a directory is not on an unmounted file system. Call
  /// it before you create or suggest a new pool, or use another system instead.
  ///
  /// @throws StorageException.NotFound if it is
  public static void requireMounted(Path directory) throws IOException {
    requireMounted(PoolFiles.in(directory));
  }

  /// As [#requireMounted(Path)], for the files of a pool.
  public static void requireMounted(PoolFiles files) throws IOException {
    var _ = new PoolLocationRecord(files, name -> Optional.ofNullable(System.getenv(name))).check();
  }

  /// Checks that the file system on which the pool was last served is mounted.
  ///
  /// @return a warning, if it is and the pool is gone from it
  /// @throws StorageException.NotFound if a start would create a pool, or serve another one, in
  ///   place of the one on that file system
  public Optional<String> check() throws IOException {
    boolean isMissing = Files.notExists(files.metadata()) && Files.notExists(files.data());
    var served = isMissing ? read() : attempt(this::read).flatMap(found -> found);
    if (served.isEmpty()) {
      return Optional.empty();
    }
    var now = locate();
    if (isMissing ? !now.isOnFileSystemOf(served.get()) : now.isBeneath(served.get())) {
      throw new StorageException.NotFound(
          ("the pool in %s was on a file system that is no longer mounted at %s; mount it, or if"
                  + " that pool is gone permanently, delete %s")
              .formatted(directory, served.get().mountPoint(), file().orElseThrow()));
    }
    return isMissing
        ? Optional.of(
            "the pool that was served from %s has been deleted or moved; this is a new, empty one"
                .formatted(directory))
        : Optional.empty();
  }

  /// Records where the pool is now. A failure is logged, and does not stop the server.
  public void store() {
    var _ = attempt(this::write);
  }

  /// The directory of this user's records; empty if there is none, or it does not respond.
  public Optional<Path> recordDirectory() {
    return attempt(this::file).flatMap(file -> file).map(file -> file.resolveSibling(""));
  }

  private Optional<Location> read() throws IOException {
    var file = file().filter(Files::exists);
    if (file.isEmpty()) {
      return Optional.empty();
    }
    var tree = Json.read(file.get().toString(), Files.readAllBytes(file.get()));
    return Optional.of(JsonRecordMapper.fromStoredTree(tree, Location.class));
  }

  private Path write() throws IOException {
    var file = file().orElseThrow(() -> new IOException("this user has no home directory"));
    var content = Json.write(locate());
    Files.createDirectories(
        file.resolveSibling(""),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    DurableFiles.replace(file, TrustedDirectory.PRIVATE, out -> out.write(content));
    return file;
  }

  /// After `sudo -E`, the variables name another user's directories, so those are skipped.
  private Optional<Path> file() throws IOException {
    var candidates =
        Stream.of(
                variable("STATE_DIRECTORY"),
                variable("XDG_STATE_HOME").map(state -> state.resolve("lumeo")),
                variable("HOME").map(home -> home.resolve(".local/state/lumeo")),
                Optional.of(Path.of(System.getProperty("user.home"), ".local/state/lumeo")))
            .flatMap(Optional::stream)
            .filter(Path::isAbsolute)
            .toList();
    var key = files.metadata().toAbsolutePath().normalize().toString();
    var name = UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)) + ".json";
    for (var state : candidates) {
      var owner = Files.getAttribute(nearestExisting(state), "unix:uid");
      if (owner.equals(TrustedDirectory.CALLER_UID)) {
        return Optional.of(state.resolve("served-pools").resolve(name));
      }
    }
    return Optional.empty();
  }

  private Optional<Path> variable(String name) {
    return variables.apply(name).map(Path::of);
  }

  private Location locate() throws IOException {
    var existing = nearestExisting(directory).toRealPath();
    var mount = MountTable.read().containing(existing + "/");
    var mountPoint = mount.map(MountEntry::target).orElse("/");
    boolean isVolatile = mount.filter(it -> it.type().equals("tmpfs")).isPresent();
    return new Location(
        existing.toString(),
        mountPoint,
        isVolatile ? "" : identityOf(Path.of(mountPoint)),
        (Long) Files.getAttribute(existing, "unix:ino"));
  }

  /// Where a file system has no creation times, the JDK reports the modification time.
  private static String identityOf(Path root) throws IOException {
    var found = Files.readAttributes(root, "unix:ino,creationTime,lastModifiedTime");
    return Objects.equals(found.get("creationTime"), found.get("lastModifiedTime"))
        ? ""
        : found.get("ino") + " " + found.get("creationTime");
  }

  private static Path nearestExisting(Path path) {
    var parent = path.getParent();
    return parent == null || Files.exists(path) ? path : nearestExisting(parent);
  }

  private <T> Optional<T> attempt(Callable<T> access) {
    var failure = "cannot use the record of the file system of " + directory;
    switch (BoundedCall.start("lumeo-pool-location", access).await(TIMEOUT)) {
      case BoundedCall.Returned<T> returned -> {
        return Optional.of(returned.value());
      }
      case BoundedCall.Threw<T>(var cause) -> LOG.log(Level.INFO, failure, cause);
      case BoundedCall.Overdue<T> _ -> LOG.log(Level.INFO, failure, new TimeoutException());
      case BoundedCall.Interrupted<T> _ -> {}
    }
    return Optional.empty();
  }
}
