package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Recognizes the directories of pools and clusters, and finds the default one.
public final class PoolDirectories {

  private static final String DEFAULT_DIRECTORY = "lumeo-data";

  private PoolDirectories() {}

  /// The directory of a command that names none, whether it holds a pool or not.
  ///
  /// @throws StorageException.Denied if the working directory has a [stranger's][#whyUntrusted]
  ///   pool
  public static Path defaultDirectory(Variables variables) throws IOException {
    var named = variables.get("LUMEO_DIR");
    if (named.isPresent()) {
      return Path.of(named.get());
    }
    var found = poolIn(Path.of("."));
    if (found.isPresent()) {
      var why = whyUntrusted(found.get(), variables.get("SUDO_UID"));
      if (why.isPresent()) {
        throw new StorageException.Denied(why.get());
      }
    }
    return found.filter(Path.of(".")::equals).orElse(Path.of(DEFAULT_DIRECTORY));
  }

  /// Why a pool that was found in the working directory is not used unless it is named; empty if it
  /// may be. Anybody can leave a pool in `/tmp`, and would get what was meant for this host. As
  /// with git's `safe.directory`, the directory must be the caller's, root's, or that of who ran
  /// `sudo`.
  public static Optional<String> whyUntrusted(Path dir, Optional<String> sudoUid)
      throws IOException {
    var owner = Files.getAttribute(dir, "unix:uid").toString();
    return owner.equals("0")
            || owner.equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid").toString())
            || sudoUid.filter(owner::equals).isPresent()
        ? Optional.empty()
        : Optional.of(
            "the pool in %s belongs to user %s and is used only if it is named; add --dir with that directory, or --host local for this host"
                .formatted(dir, Files.getOwner(dir).getName()));
  }

  /// The pool of someone who stands in `directory`: that directory, or its `lumeo-data`.
  public static Optional<Path> poolIn(Path dir) {
    return holdsPool(dir)
        ? Optional.of(dir)
        : Optional.of(dir.resolve(DEFAULT_DIRECTORY)).filter(PoolDirectories::holdsPool);
  }

  /// Whether there is a pool in a directory, or the remains of one.
  public static boolean holdsPool(Path dir) {
    var files = PoolFiles.in(dir);
    return Files.exists(files.metadata()) || files.hasLostMetadata();
  }

  /// Whether a directory is that of a cluster: it has an administrator's credentials, and no pool.
  public static boolean holdsCluster(Path dir) {
    return Files.exists(dir.resolve("admin/masters")) && !holdsPool(dir);
  }

  /// Refuses [a cluster's directory][#holdsCluster], also as the working directory that lacks the
  /// default directory. A pool made there would hide the cluster.
  public static void refuseCluster(Path directory) throws StorageException {
    boolean isLacking = directory.equals(Path.of(DEFAULT_DIRECTORY)) && Files.notExists(directory);
    var dir = isLacking ? Path.of(".") : directory;
    if (holdsCluster(dir)) {
      var absolute = dir.toAbsolutePath().normalize().toString();
      throw new StorageException.InvalidArgument(
          "%s is the directory of a cluster, and this command is for a pool in a directory of its own"
              .formatted(absolute),
          RemedyAction.SHOW_CLUSTER
              .of()
              .withInstruction("name such a directory, or see '{command}'")
              .withOptions(List.of("--dir", absolute)));
    }
  }
}
