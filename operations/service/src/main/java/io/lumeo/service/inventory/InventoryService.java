package io.lumeo.service.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.pool.PoolService;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Lists and describes pools and hosts. A null address stands for all systems.
public record InventoryService(ServiceContext context) {
  /// The rows of a list.
  ///
  /// @param hasPool false if all systems were listed and none has a pool
  /// @param hasFaults whether a warning has named a system, mount or component that fails
  public record InventoryListing<T>(List<T> rows, boolean hasPool, boolean hasFaults) {

    public <R> InventoryListing<R> map(Function<T, R> mapper) {
      return new InventoryListing<>(rows.stream().map(mapper).toList(), hasPool, hasFaults);
    }
  }

  /// A pool in the inventory of its system.
  ///
  /// @param usageLevel as [ObservedSystem#usageLevel]
  public record ListedPool(VolumeNameResolver names, Pool pool, @Nullable String usageLevel) {

    public PoolRow row() {
      return PoolRow.of(names, pool, usageLevel);
    }
  }

  /// The complete inventory of a system.
  ///
  /// @param usageLevels `warning` or `critical` by UUID, for pools that are nearly full
  public record HostInventory(
      Inventory inventory, Map<String, String> usageLevels, RemedyCommandTarget commands) {}

  /// Lists pools. It first warns about failing mounts and server components, because pools may not
  /// answer.
  public InventoryListing<ListedPool> pools(@Nullable StorageAddress address) throws IOException {
    var faults = new ArrayList<String>();
    for (var problem :
        context.observer().attachmentProblems(address == null ? "" : address.system())) {
      if (problem.code() != ProblemCode.LVM_SCANS_VOLUMES) {
        faults.add(
            "%s; run '%s'"
                .formatted(problem.detail(), context.command(RemedyAction.DIAGNOSE.of())));
      }
    }
    context
        .observer()
        .serverFaults(address == null ? "" : address.system())
        .forEach(fault -> faults.add(ComponentSupervisor.describe(fault)));
    faults.forEach(context::warn);
    var path = address == null ? "" : address.path();
    var listing =
        list(
            address,
            InventoryScope.POOLS,
            (target, names) -> {
              var pools = path.isEmpty() ? names.inventory().pools() : List.of(names.pool(path));
              return pools.stream()
                  .map(pool -> new ListedPool(names, pool, target.usageLevel(pool)))
                  .toList();
            });
    return new InventoryListing<>(
        listing.rows(), listing.hasPool(), listing.hasFaults() || !faults.isEmpty());
  }

  /// The properties of a pool as JSON values, including those that only its driver has.
  ///
  /// @param isForPeople whether to state each size once, in the terms of the glossary
  public Map<String, @Nullable Object> pool(StorageAddress address, boolean isForPeople)
      throws IOException {
    return read(
        address,
        InventoryScope.POOLS,
        (target, names) -> {
          var pool = PoolService.find(names, address.path(), _ -> true);
          var row = PoolRow.of(names, pool, target.usageLevel(pool));
          var all = new LinkedHashMap<String, @Nullable Object>(JsonRecordMapper.fields(row));
          target.reader().monitoring().details(pool.uuid()).forEach(all::putIfAbsent);
          return isForPeople ? SpaceFieldFormatter.ofPool(all, pool, row) : all;
        });
  }

  /// Returns the full inventory of a system.
  public HostInventory host(String system) throws IOException {
    var target = context.observer().locate(system);
    var inventory = target.inventory();
    var levels = new HashMap<String, String>();
    for (var pool : inventory.pools()) {
      var level = target.usageLevel(pool);
      if (level != null) {
        levels.put(pool.uuid(), level);
      }
    }
    return new HostInventory(
        inventory, levels, target.commandTarget(context.observer().selector()));
  }

  /// The usage on the default system, of one pool or volume or of all.
  public List<UsageRow> usage(@Nullable String name) throws IOException {
    var system = context.observer().locate("").reader();
    var outline = system.inventory();
    var samples = system.monitoring().usage();
    var found = outline.withUsage(samples);
    var lines = new ArrayList<UsageRow>();
    for (var sample : samples) {
      var line = UsageRow.of(found, sample);
      if (name == null || name.equals(line.name()) || name.equals(line.uuid())) {
        lines.add(line);
      }
    }
    if (name != null && lines.isEmpty()) {
      throw new StorageException.NotFound(
          "no usage data for %s on %s".formatted(HumanFormat.sanitize(name), system.name()));
    }
    return lines;
  }

  /// Reads a system while it is kept open.
  @FunctionalInterface
  interface InventoryQuery<T> {
    T of(ObservedSystem target, VolumeNameResolver names) throws IOException;
  }

  <T> T read(StorageAddress address, InventoryScope scope, InventoryQuery<T> query)
      throws IOException {
    return read(context.observer().locate(address.system()), scope, query);
  }

  private <T> T read(ObservedSystem target, InventoryScope scope, InventoryQuery<T> query)
      throws IOException {
    return target.read(context.requester(), scope, (_, names) -> query.of(target, names));
  }

  /// Collects rows from the given system, or from all. An unreadable system is only a warning,
  /// unless the others return no rows: an empty list must mean that nothing exists.
  <T> InventoryListing<T> list(
      @Nullable StorageAddress address, InventoryScope scope, InventoryQuery<List<T>> query)
      throws IOException {
    if (address != null) {
      var target = context.observer().locate(address.system());
      boolean isEmpty = address.path().isEmpty() && !target.hasInventory();
      return new InventoryListing<>(isEmpty ? List.of() : read(target, scope, query), true, false);
    }
    var targets = context.observer().all().stream().filter(ObservedSystem::hasInventory).toList();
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
        rows.addAll(read(target, scope, tracking));
      } catch (IOException failure) {
        skipped.put(target.prefix().isEmpty() ? "the default system" : target.prefix(), failure);
      }
    }
    var first = rows.isEmpty() ? skipped.pollFirstEntry() : null;
    skipped.forEach(
        (name, failure) -> context.warn("skipping %s: %s".formatted(name, failure.getMessage())));
    if (first != null) {
      if (first.getValue() instanceof StorageException failure) {
        throw failure;
      }
      throw (IOException) first.getValue();
    }
    return new InventoryListing<>(rows, hasPool.get(), !skipped.isEmpty());
  }
}
