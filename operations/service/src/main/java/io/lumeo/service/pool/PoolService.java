package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.SizeChange;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Changes pools of any system. The path of an address may be empty if there is only one thin pool.
public record PoolService(ServiceContext context) {

  /// Extends a pool or volume group, or sets its properties, in a single plan.
  public ChangeSetResult update(StorageAddress pool, PoolUpdateRequest wanted) throws IOException {
    if (!wanted.properties().isEmpty()) {
      return set(pool, wanted.properties());
    }
    return ChangeRunner.runOne(
        context, pool, names -> wanted.toExtension(find(names, pool.path(), Pool::isThin).uuid()));
  }

  /// Extends the data, the metadata, or both. At least one must be given.
  public ChangeSetResult extend(
      StorageAddress pool, @Nullable SizeChange data, @Nullable SizeChange metadata)
      throws IOException {
    return ChangeRunner.run(
        context,
        context.openDespiteFaults(pool.system()),
        InventoryScope.POOLS,
        names -> extension(thinPool(names, pool), data, metadata));
  }

  /// Sets properties of a thin pool. Nothing changes unless all are valid.
  public ChangeSetResult set(StorageAddress address, PropertyValues properties) throws IOException {
    var handle = context.open(address.system());
    PoolGrowth.SystemUpdate update =
        values ->
            ChangeRunner.run(
                context,
                handle,
                InventoryScope.POOLS,
                names -> {
                  var pool = thinPool(names, address);
                  warnIfReservationIsIneffective(pool, values);
                  return ChangeSet.of(Change.SetProperties.ofPool(pool.uuid(), values))
                      .withSummary("set " + values);
                });
    if (!properties.has(PropertyTable.AUTO_EXTEND)) {
      return update.apply(properties);
    }
    var names =
        handle.resolverFactory().apply(handle.host().system().inventory(InventoryScope.POOLS));
    return new PoolGrowth(
            context,
            address.system(),
            handle.configuration(),
            names.inventory(),
            thinPool(names, address))
        .set(handle, properties, update);
  }

  /// Sends a dm-thin message, such as `create_thin 0`.
  public ChangeSetResult sendMessage(StorageAddress pool, String message) throws IOException {
    return ChangeRunner.run(
        context,
        context.open(pool.system()),
        InventoryScope.ALL,
        names -> {
          var uuid = find(names, pool.path(), Pool::isThin).uuid();
          return ChangeSet.of(new Change.SendPoolMessage(uuid, message))
              .withSummary("'%s' done".formatted(message));
        });
  }

  /// Resets the error counts of a pool's disk.
  ///
  /// @throws StorageException if the pool does not exist or counts no errors
  public ChangeSetResult clearErrors(StorageAddress pool) throws IOException {
    return ChangeRunner.runOne(
        context,
        pool,
        names -> new Change.ClearErrors(find(names, pool.path(), Pool::isThin).uuid()));
  }

  /// The pool of that name; without a name, the only one that `wanted` accepts.
  ///
  /// @throws StorageException.Refused if there are several
  public static Pool find(VolumeNameResolver names, String name, Predicate<Pool> wanted)
      throws StorageException {
    if (!name.isEmpty()) {
      return names.pool(name);
    }
    var pools = names.inventory().pools().stream().filter(wanted).toList();
    if (pools.size() == 1) {
      return pools.getFirst();
    }
    var system = names.systemName();
    if (pools.isEmpty()) {
      throw new StorageException.NotFound(
          "no matching pool found on %s".formatted(system),
          RemedyAction.SERVE_POOL
              .of()
              .withInstruction("create one with '{command}', or specify its directory with --dir"));
    }
    throw new StorageException.Refused(
        "%s has several pools; specify one of: %s"
            .formatted(
                system,
                pools.stream()
                    .map(pool -> names.address(pool).quoted())
                    .collect(Collectors.joining(", "))));
  }

  private static ChangeSet extension(
      Pool pool, @Nullable SizeChange data, @Nullable SizeChange metadata) throws StorageException {
    long dataBytes = pool.data().sizeBytes();
    long metadataBytes = pool.metadata() == null ? 0 : pool.metadata().sizeBytes();
    var changes = new ArrayList<Change>();
    if (data != null) {
      dataBytes = data.applyTo(dataBytes);
      changes.add(new Change.ExtendPoolData(pool.uuid(), dataBytes));
    }
    if (metadata != null) {
      metadataBytes = metadata.applyTo(metadataBytes);
      changes.add(new Change.ExtendPoolMetadata(pool.uuid(), metadataBytes));
    }
    var andMetadata =
        metadataBytes == 0 ? "" : " and %s of metadata".formatted(HumanFormat.bytes(metadataBytes));
    return ChangeSet.of(changes)
        .withSummary(
            "pool extended to %s of data%s".formatted(HumanFormat.bytes(dataBytes), andMetadata));
  }

  private void warnIfReservationIsIneffective(Pool pool, PropertyValues properties) {
    var file = pool.dataFile();
    if (properties.get(PropertyTable.RESERVE_SPACE)
        && file != null
        && file.needsSpaceToOverwrite()) {
      context.warn(
          "%s is copy-on-write, so reserved space does not protect its writes; convert it with '%s'"
              .formatted(file.path(), context.command(RemedyAction.MOVE_POOL.of("DIRECTORY"))));
    }
  }

  private static Pool thinPool(VolumeNameResolver names, StorageAddress address)
      throws StorageException {
    return address.path().isEmpty()
        ? find(names, "", Pool::isThin)
        : names.pool(address.path(), "thin pool", Pool::isThin);
  }
}
