package io.lumeo.service.inventory;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.ResolvedStorageSystem;
import io.lumeo.service.local.StorageSystemSelector;
import io.lumeo.service.pool.PoolService;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Lists and describes pools and hosts. A null address stands for all systems.
public record InventoryService(LocalServiceContext context) {
  /// The rows of a list.
  ///
  /// @param hasPool false if all systems were listed and none has a pool
  public record InventoryListing<T>(List<T> rows, boolean hasPool) {}

  /// The complete inventory of a system.
  ///
  /// @param usageLevels `warning` or `critical` by UUID, for pools that are nearly full
  public record HostInventory(
      Inventory inventory, Map<String, String> usageLevels, RemedyCommandTarget commands) {}

  /// Lists pools.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public InventoryListing<PoolRow> pools(@Nullable StorageAddress address)
      throws StorageSystemException, IOException {
    var path = address == null ? "" : address.path();
    return list(
        address,
        (target, names) -> {
          var pools = path.isEmpty() ? names.inventory().pools() : List.of(names.pool(path));
          return pools.stream()
              .map(pool -> PoolRow.of(names, pool, target.usageLevel(pool)))
              .toList();
        });
  }

  /// The properties of a pool as JSON values, including those that only its driver has.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public Map<String, @Nullable Object> pool(StorageAddress address)
      throws StorageSystemException, IOException {
    return read(
        address,
        (target, names) -> {
          var pool = PoolService.find(names, address.path(), _ -> true);
          var all =
              new LinkedHashMap<String, @Nullable Object>(
                  JsonRecordMapper.fields(PoolRow.of(names, pool, target.usageLevel(pool))));
          if (pool.usableSpaceIfDifferent() == null) {
            all.remove("usableSizeBytes");
            all.remove("usableFreeBytes");
          }
          target.reader().details(pool.uuid()).forEach(all::putIfAbsent);
          return all;
        });
  }

  /// Returns the full inventory of a system.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public HostInventory host(String system) throws StorageSystemException, IOException {
    var target = context.locator().locate(system);
    var inventory = target.reader().inventory();
    var levels = new HashMap<String, String>();
    for (var pool : inventory.pools()) {
      var level = target.usageLevel(pool);
      if (level != null) {
        levels.put(pool.uuid(), level);
      }
    }
    return new HostInventory(inventory, levels, target.commandTarget(context.selector()));
  }

  /// The usage on the default system, of one pool or volume or of all.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public List<UsageRow> usage(@Nullable String name) throws StorageSystemException, IOException {
    var system = context.locator().locate("").reader();
    var found = system.inventory();
    var lines = new ArrayList<UsageRow>();
    for (var sample : system.usage()) {
      var line = UsageRow.of(found, sample);
      if (name == null || name.equals(line.name()) || name.equals(line.uuid())) {
        lines.add(line);
      }
    }
    if (name != null && lines.isEmpty()) {
      throw new StorageSystemException.NotFound(
          "no usage data for %s on %s".formatted(HumanFormat.sanitize(name), system.name()));
    }
    return lines;
  }

  /// How a client or a virtual machine reaches a volume.
  ///
  /// @throws StorageSystemException.Unreachable if none can now
  /// @throws IOException if the configuration or the state database cannot be accessed
  public VolumeExport export(StorageAddress address) throws StorageSystemException, IOException {
    return read(
        address,
        (target, names) ->
            VolumeExport.of(
                target,
                names,
                IncompleteCopyValidator.check(names.volumeOrSnapshot(address.path())),
                location(target, context.selector())));
  }

  /// The location of a system, for a command that may run in another directory.
  private static String location(ResolvedStorageSystem target, StorageSystemSelector options)
      throws StorageSystemException, IOException {
    var directory = target.directory();
    if (directory.isPresent()) {
      return HumanFormat.shellQuote(directory.get().toAbsolutePath().normalize().toString());
    }
    return String.join(" ", options.arguments().stream().map(HumanFormat::shellQuote).toList());
  }

  /// Reads a system while it is kept open.
  @FunctionalInterface
  interface InventoryQuery<T> {
    T of(ResolvedStorageSystem target, VolumeNameResolver names)
        throws StorageSystemException, IOException;
  }

  <T> T read(StorageAddress address, InventoryQuery<T> query)
      throws StorageSystemException, IOException {
    return read(context.locator().locate(address.system()), query);
  }

  private <T> T read(ResolvedStorageSystem target, InventoryQuery<T> query)
      throws StorageSystemException, IOException {
    return context.read(target, (_, names) -> query.of(target, names));
  }

  /// Collects rows from the given system, or from all. An unreadable system is only a warning,
  /// unless the others return no rows: an empty list must mean that nothing exists.
  <T> InventoryListing<T> list(@Nullable StorageAddress address, InventoryQuery<List<T>> query)
      throws StorageSystemException, IOException {
    if (address != null) {
      return new InventoryListing<>(read(address, query), true);
    }
    var targets = context.locator().all(context::warn);
    var rows = new ArrayList<T>();
    var skipped = new LinkedHashMap<String, Exception>();
    var hasPool = new AtomicBoolean();
    InventoryQuery<List<T>> tracking =
        (target, names) -> {
          hasPool.compareAndSet(false, !names.inventory().pools().isEmpty());
          return query.of(target, names);
        };
    for (var target : targets) {
      try {
        rows.addAll(read(target, tracking));
      } catch (StorageSystemException | IOException failure) {
        skipped.put(target.prefix().isEmpty() ? "the default system" : target.prefix(), failure);
      }
    }
    var first = rows.isEmpty() ? skipped.pollFirstEntry() : null;
    skipped.forEach(
        (name, failure) -> context.warn("skipping %s: %s".formatted(name, failure.getMessage())));
    if (first != null) {
      if (first.getValue() instanceof StorageSystemException failure) {
        throw failure;
      }
      throw (IOException) first.getValue();
    }
    return new InventoryListing<>(rows, hasPool.get());
  }
}
