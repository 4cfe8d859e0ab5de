package io.lumeo.storage;

import io.lumeo.storage.content.VolumeInspector;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// A service provider for a further kind of [StorageSystem], found by [java.util.ServiceLoader].
/// The configuration then accepts hosts of its [#kind], and commands, server and agent open them
/// here.
public interface StorageDriver {

  /// The value of `kind:` in the configuration.
  String kind();

  /// The keys that its hosts may have besides `name` and `kind`, each with its description.
  default Map<String, String> options() {
    return Map.of();
  }

  /// Whether this host is set up for a system of this kind, which then needs no configuration: it
  /// goes by the name of its [#kind], and has no options. Must cost no more than a look at a file.
  default boolean isOnThisHost() {
    return false;
  }

  /// Whether these options surely lead to the system [that this host is set up for][#isOnThisHost],
  /// which is then not shown beside it. Must cost no more than a look at a file.
  default boolean isThatOfThisHost(Map<String, String> options) {
    return true;
  }

  /// The directory on this machine through which its volumes are mounted, if it has one. Must cost
  /// no more than a look at a file.
  default Optional<Path> mountDirectory(Map<String, String> options) {
    return Optional.empty();
  }

  /// Creates the system without contacting it.
  ///
  /// @param name what the configuration calls it
  /// @param options the values of those [#options] that are given
  /// @param state the directory of journals and locks
  /// @throws StorageFailure if the options are wrong
  StorageSystem open(String name, Map<String, String> options, Path state, InstantSource clock)
      throws StorageFailure;

  /// The same where this host can look into volumes, for a system that sees only their bytes.
  default StorageSystem open(
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeInspector host)
      throws StorageFailure {
    return open(name, options, state, clock);
  }
}
