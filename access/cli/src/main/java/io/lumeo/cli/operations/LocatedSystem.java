package io.lumeo.cli.operations;

import io.lumeo.agent.HostSetup;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// A storage system that a command line names, with the configuration that covers it.
///
/// @param prefix the SYSTEM of its addresses; empty for the default system
/// @param reader only for inventories: for a pool's folder no configuration was read to make it
/// @param state the state folder of `reader`, which may be another user's
/// @param loader reads the configuration, which takes a YAML parser and a folder that is trusted
public record LocatedSystem(String prefix, StorageSystem reader, Path state, Loader loader) {
  /// Makes the system ready for changes.
  @FunctionalInterface
  public interface Loader {
    Configured load() throws StorageFailure, IOException;
  }

  /// A system with the name, plan journal and locks that its agent uses. The state database is not
  /// opened, so changes made through `setup` are not recorded by that alone.
  ///
  /// @param configuration empty if none covers the system
  public record Configured(HostSetup setup, Optional<Configuration> configuration) {}

  /// The system for changes; each call reads the configuration again.
  public Configured configured() throws StorageFailure, IOException {
    return loader.load();
  }

  /// Looks up names in an inventory of this system, and prints addresses with its prefix.
  public NameResolver names(Inventory inventory) {
    return new NameResolver(inventory, prefix);
  }
}
