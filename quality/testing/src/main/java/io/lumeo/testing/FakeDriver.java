package io.lumeo.testing;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// The driver of `kind: fake`, a storage system unlike LVM and Lumeo's own pools.
///
/// Its pools are shelves: `upper` and `lower`, thin, without a parent or metadata, of 1 GiB and
/// able to grow to 2. It has no rollback, trim or classic snapshots. Volumes are reached by iSCSI,
/// and names are short. It starts with the volume `upper/books`.
///
/// A test registers it in its own `META-INF/services`. This module does not, as the kind would then
/// be in the published schema of the configuration.
public final class FakeDriver implements StorageDriver {
  private static final long GIB = 1L << 30;

  private static final PoolTraits SHELF =
      new PoolTraits(
          "shelf",
          true,
          false,
          null,
          false,
          null,
          new SnapshotNamingRules(40, false, List.of("sys"), List.of(), null),
          new PoolRemedies(
              Map.of(),
              "Ask the carpenter to look at {name}.",
              Remedy.inspect("shelfctl check"),
              Remedy.manual("Screw another board to {name}.")));

  /// Keyed by state directory and name, so that commands and the server in one JVM share a system.
  private static final Map<Path, InMemoryStorageSystem> SYSTEMS = new ConcurrentHashMap<>();

  private static final Map<String, Opener> SUBSTITUTES = new ConcurrentHashMap<>();

  /// Opens another driver's system.
  public interface Opener {
    StorageSystem open(Path state, InstantSource clock) throws StorageException;
  }

  /// For the [java.util.ServiceLoader].
  public FakeDriver() {}

  /// Lets the systems of this name be another driver's, on a simulated host that no configuration
  /// can name.
  public static void substitute(String name, Opener opener) {
    SUBSTITUTES.put(name, opener);
  }

  /// A system that was opened before, for a test to write to.
  public static InMemoryStorageSystem opened(String name, Path state) {
    return Objects.requireNonNull(SYSTEMS.get(state.resolve(name)), name + " was never opened");
  }

  @Override
  public String kind() {
    return "fake";
  }

  @Override
  public StorageSystem open(
      String name, Map<String, String> options, Path state, InstantSource clock)
      throws StorageException {
    var substitute = SUBSTITUTES.get(name);
    if (substitute != null) {
      return substitute.open(state, clock);
    }
    return new ForwardingStorageSystem(
        SYSTEMS.computeIfAbsent(state.resolve(name), _ -> rack(name, clock))) {
      @Override
      public boolean isInventoryCheap() {
        return true;
      }

      @Override
      public Plan preview(Change change) throws StorageException {
        return plan(change);
      }
    };
  }

  private static InMemoryStorageSystem rack(String name, InstantSource clock) {
    var rack =
        new InMemoryStorageSystem(name, clock)
            .standalonePool("upper", SHELF, GIB, 2 * GIB)
            .standalonePool("lower", SHELF, GIB, 2 * GIB)
            .servedAt("iscsi://%s.example/".formatted(name))
            .without(
                StorageCapability.ROLL_BACK,
                StorageCapability.TRIM,
                StorageCapability.CLASSIC_SNAPSHOT,
                StorageCapability.EXTEND_METADATA,
                StorageCapability.AUTO_EXTEND);
    rack.setMounted(rack.thinVolume("upper", "books", GIB / 2), false);
    return rack;
  }
}
