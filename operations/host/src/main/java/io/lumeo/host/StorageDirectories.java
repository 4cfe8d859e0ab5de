package io.lumeo.host;

import io.lumeo.thin.volume.PoolFiles;
import java.nio.file.Files;
import java.nio.file.Path;

/// Recognizes the directories of pools and clusters.
public final class StorageDirectories {
  /// The name of the NBD socket in the directory of a pool, cluster or gateway.
  public static final String NBD_SOCKET = "nbd.sock";

  /// The file in which a running server announces itself.
  public static final String SERVER_FILE = "server.json";

  private StorageDirectories() {}

  /// Whether there is a pool in a directory, or the remains of one.
  public static boolean containsPool(Path dir) {
    var files = PoolFiles.in(dir);
    return Files.exists(files.metadata()) || files.hasLostMetadata();
  }

  /// Whether a directory is that of a cluster: it has an administrator's credentials, and no pool.
  public static boolean containsCluster(Path dir) {
    return Files.exists(dir.resolve("admin/masters")) && !containsPool(dir);
  }
}
