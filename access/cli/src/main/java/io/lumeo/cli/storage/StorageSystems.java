package io.lumeo.cli.storage;

import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.SpaceCounts;
import io.lumeo.cli.SystemOptions;
import io.lumeo.storage.CommandTarget;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UnfinishedPlan;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Finds the storage systems that a command line names. The shared commands know systems only
/// through this.

public interface StorageSystems {
  /// The system of an address. Nothing is asked of it yet.
  ///
  /// @param system [Address#system]; empty for the default system
  Target locate(SystemOptions options, String system) throws StorageFailure, IOException;

  /// Every system the user has, or the one that an option chooses.
  ///
  /// @param warnings is told of each that is left out
  List<Target> all(SystemOptions options, Consumer<String> warnings)
      throws StorageFailure, IOException;

  /// One system.
  interface Target {
    /// The SYSTEM of its addresses; empty for the default system.
    String prefix();

    /// The folder of its files, if it is a pool or a cluster in a folder.
    Optional<Path> folder() throws StorageFailure, IOException;

    /// How the commands that are shown to people reach it from any folder.
    ///
    /// @param given the options that it was located with
    CommandTarget commandTarget(SystemOptions given) throws StorageFailure, IOException;

    /// Why its server gives a volume no address, and what to do; empty if no server runs for it.
    Optional<String> whyServerGivesNoAddress() throws StorageFailure, IOException;

    /// Looks up names in an inventory of this system, and prints addresses with its prefix.
    NameResolver names(Inventory inventory);

    /// The system for reading only, which is quicker to get than [#writable].
    StorageSystem reader();

    Writable writable() throws StorageFailure, IOException;

    /// The unfinished plans of [#writable], without opening the state database.
    List<UnfinishedPlan> unfinished() throws StorageFailure, IOException;

    /// `warning` or `critical` if a pool's usage makes it worse than its health says, else null.
    @Nullable String usageLevel(Pool pool);

    /// The last counts of the pool of that uuid.
    SpaceCounts counts(String pool);

    /// Stores new counts.
    void keep(String pool, SpaceCounts counts) throws StorageFailure, IOException;
  }

  /// The snapshot policies of one system.
  interface Policies {
    /// The ids of those that select some of these volumes, and no other in the inventory.
    List<String> onlyOf(List<Volume> volumes, Inventory inventory);

    /// A line for each that selects a volume of `before` and would not under a new name, with what
    /// to do about it.
    List<String> renameWarnings(Volume volume, String newName, Inventory before);
  }

  /// A system, the service that changes it, in whose name, and its policies.
  record Writable(StorageSystem system, ChangeService changes, Author author, Policies policies) {}
}
