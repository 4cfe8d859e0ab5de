package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// A service provider for an additional kind of [StorageSystem], found by
/// [java.util.ServiceLoader]. The configuration then accepts hosts of its [#kind], and the CLI,
/// server and agent open them through it.
public interface StorageDriver {

  /// The value of `kind:` in the configuration.
  String kind();

  /// The keys that its hosts may have besides `name` and `kind`, each with its description.
  default Map<String, String> options() {
    return Map.of();
  }

  /// Whether this host is set up for a system of this kind. Such a system needs no Lumeo
  /// configuration: it is named after its [#kind] and has no options. Must be as cheap as reading a
  /// file.
  default boolean isConfiguredLocally() {
    return false;
  }

  /// Whether these options certainly refer to the [locally configured
  /// system][#isConfiguredLocally], which is then not listed separately. Must be as cheap as
  /// reading a file.
  default boolean matchesLocalSystem(Map<String, String> options) {
    return true;
  }

  /// The local directory through which its volumes are mounted, if any. Must be as cheap as reading
  /// a file.
  default Optional<Path> mountDirectory(Map<String, String> options) {
    return Optional.empty();
  }

  /// Creates the system without contacting it.
  ///
  /// @param name its name in the configuration
  /// @param options the configured values of its [#options]
  /// @param state the directory of journals and locks
  StorageSystem open(String name, Map<String, String> options, Path state, InstantSource clock)
      throws StorageException;

  /// Creates the system with an inspector, which a driver needs if it cannot read file systems
  /// itself.
  default StorageSystem open(
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeFileSystemInspector inspector)
      throws StorageException {
    return open(name, options, state, clock);
  }
}
