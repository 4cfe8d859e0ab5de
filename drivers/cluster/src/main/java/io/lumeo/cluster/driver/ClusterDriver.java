package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// The driver of `kind: lumeofs`.
public final class ClusterDriver implements StorageDriver {
  private static final String CREDENTIALS = "credentials";

  /// For the [java.util.ServiceLoader].
  public ClusterDriver() {}

  @Override
  public String kind() {
    return "lumeofs";
  }

  @Override
  public Map<String, String> options() {
    return Map.of(
        CREDENTIALS,
        "the absolute path of the directory with an administrator's certificate and the addresses of the masters; required");
  }

  @Override
  public StorageSystem open(
      String name, Map<String, String> options, Path state, InstantSource clock)
      throws StorageException {
    return new ClusterStorageSystem(name, credentials(name, options), null, state, clock);
  }

  @Override
  public StorageSystem open(
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeFileSystemInspector host)
      throws StorageException {
    return new ClusterStorageSystem(name, credentials(name, options), host, state, clock);
  }

  /// Returns the cluster directory if the credentials are in its `admin` subdirectory. Credentials
  /// under another name could be next to a different cluster's `admin`.
  @Override
  public Optional<Path> mountDirectory(Map<String, String> options) {
    return Optional.ofNullable(options.get(CREDENTIALS))
        .map(Path::of)
        .filter(directory -> directory.endsWith("admin"))
        .map(Path::getParent);
  }

  private static Path credentials(String name, Map<String, String> options)
      throws StorageException {
    var directory = options.getOrDefault(CREDENTIALS, "");
    if (!directory.startsWith("/")) {
      throw new StorageException.InvalidArgument(
          ("cluster %s has no credentials; set 'credentials' to the absolute path of an"
                  + " administrator's credentials directory")
              .formatted(name));
    }
    return Path.of(directory);
  }
}
