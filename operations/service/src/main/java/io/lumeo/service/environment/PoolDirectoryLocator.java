package io.lumeo.service.environment;

import io.lumeo.block.StorageException;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.PoolLocationRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Recognizes the directories of pools and clusters, and finds the default one.
public final class PoolDirectoryLocator {

  private static final String DEFAULT_DIRECTORY = "lumeo-data";

  private PoolDirectoryLocator() {}

  /// The default pool directory, which need not contain a pool.
  ///
  /// @throws StorageException.Denied if the working directory has an [untrusted][#untrustedReason]
  ///   pool
  public static Path defaultDirectory(EnvironmentVariables variables) throws IOException {
    var named = variables.get("LUMEO_DIR");
    if (named.isPresent()) {
      return Path.of(named.get());
    }
    var found = poolIn(Path.of("."));
    if (found.isPresent()) {
      var reason = untrustedReason(found.get(), variables.get("SUDO_UID"));
      if (reason.isPresent()) {
        throw new StorageException.Denied(reason.get());
      }
    }
    return found.filter(Path.of(".")::equals).orElse(Path.of(DEFAULT_DIRECTORY));
  }

  /// The reason why a pool in the working directory must be specified explicitly; empty if it is
  /// trusted. Any user can plant a pool in `/tmp` and receive commands meant for this host. As with
  /// git's `safe.directory`, the owner must be the caller, root, or the user who ran `sudo`.
  public static Optional<String> untrustedReason(Path dir, Optional<String> sudoUid)
      throws IOException {
    var owner = Files.getAttribute(dir, "unix:uid").toString();
    return owner.equals("0")
            || owner.equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid").toString())
            || sudoUid.filter(owner::equals).isPresent()
        ? Optional.empty()
        : Optional.of(
            ("the pool in %s belongs to user %s and must be selected explicitly; use --dir"
                    + " for that pool, or --system local for this host")
                .formatted(dir, Files.getOwner(dir).getName()));
  }

  /// The pool for a working directory: the directory itself, or its `lumeo-data`.
  public static Optional<Path> poolIn(Path dir) {
    return StorageDirectories.containsPool(dir)
        ? Optional.of(dir)
        : Optional.of(dir.resolve(DEFAULT_DIRECTORY)).filter(StorageDirectories::containsPool);
  }

  /// Checks that a working directory without a [pool][#poolIn] does not merely lack its disk.
  static void requireMounted(Path dir) throws IOException {
    PoolLocationRecord.requireMounted(dir);
    PoolLocationRecord.requireMounted(dir.resolve(DEFAULT_DIRECTORY));
  }

  /// Rejects [a cluster directory][StorageDirectories#containsCluster], including a working
  /// directory without the default pool directory. A pool created there would hide the cluster.
  ///
  /// @throws StorageException if the directory belongs to a cluster
  public static void rejectCluster(Path directory) throws StorageException {
    boolean isLacking = directory.equals(Path.of(DEFAULT_DIRECTORY)) && Files.notExists(directory);
    var dir = isLacking ? Path.of(".") : directory;
    if (StorageDirectories.containsCluster(dir)) {
      var absolute = dir.toAbsolutePath().normalize().toString();
      throw new StorageException.InvalidArgument(
          "%s is a cluster directory, but this command requires a pool directory"
              .formatted(absolute),
          RemedyAction.SHOW_CLUSTER
              .of()
              .withInstruction("specify a pool directory, or see '{command}'")
              .withOptions(List.of("--dir", absolute)));
    }
  }
}
