package io.lumeo.compatibility;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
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
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.InMemoryStorageSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/// A fake driver whose system starts with alerts that a served pool cannot have: a full file
/// system, and pools that need a trim or an emptied trash.
public final class UnhealthyFakeDriver implements StorageDriver {
  private static final long MIB = 1 << 20;
  private static final long POOL_BYTES = 1000 * MIB;
  private static final PoolTraits TRAITS =
      new PoolTraits(
          "shelf",
          true,
          false,
          null,
          false,
          null,
          new SnapshotNamingRules(100, false, List.of(), List.of(), null),
          new PoolRemedies(
              Map.of(), "Check {name}.", null, Remedy.manual("Give {name} another disk.")));
  private static final Map<String, InMemoryStorageSystem> SYSTEMS = new ConcurrentHashMap<>();

  /// For the [java.util.ServiceLoader].
  public UnhealthyFakeDriver() {}

  @Override
  public String kind() {
    return "troubled";
  }

  @Override
  public StorageSystem open(
      String name, Map<String, String> options, Path state, InstantSource clock) {
    var memory = SYSTEMS.computeIfAbsent(name, _ -> troubled(name, clock));
    return new ForwardingStorageSystem(memory) {
      /// The in-memory system does not free pool space automatically.
      @Override
      public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
        var outcome = memory.apply(plan, progress);
        if (plan.change() instanceof Change.Delete) {
          memory.freeData("attic", POOL_BYTES);
        }
        return outcome;
      }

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

  private static InMemoryStorageSystem troubled(String name, InstantSource clock) {
    var system =
        new InMemoryStorageSystem(name, clock)
            .without(StorageCapability.EXTEND_METADATA, StorageCapability.AUTO_EXTEND);
    for (var pool : List.of("office", "media", "attic")) {
      system.standalonePool(pool, TRAITS, POOL_BYTES, POOL_BYTES);
    }
    system.write(system.thinVolume("office", "letters", 100 * MIB), 100 * MIB);
    var films = system.thinVolume("media", "films", POOL_BYTES);
    system.write(films, 850 * MIB);
    system.delete(films, 500 * MIB);
    try {
      var attic = system.contents().pool("attic").orElseThrow().uuid();
      var create = new Change.CreateVolume(attic, "junk", POOL_BYTES, new TreeSet<>());
      system.apply(system.plan(create), ProgressMonitor.none());
      var junk = system.contents().volume("attic/junk").orElseThrow().uuid();
      system.write(junk, 850 * MIB);
      system.apply(system.plan(new Change.Trash(junk, Duration.ofDays(7))), ProgressMonitor.none());
    } catch (StorageException e) {
      throw new IllegalStateException(e);
    }
    return system;
  }
}
