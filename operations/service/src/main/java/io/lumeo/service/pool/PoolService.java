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
import java.io.IOException;
import java.util.ArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Changes pools of any system. The path of an address may be empty if there is only one thin pool.
public record PoolService(ServiceContext context) {

  /// Changes one property of a pool or volume group, in a single plan.
  public ChangeSetResult update(StorageAddress pool, PoolUpdateRequest wanted) throws IOException {
    return ChangeRunner.runOne(
        context, pool, names -> wanted.toChange(find(names, pool.path(), Pool::isThin).uuid()));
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

  /// Changes the settings of a thin pool, in as many plans as its driver needs.
  ///
  /// @param summary for the report
  public ChangeSetResult configure(StorageAddress pool, PoolUpdateRequest settings, String summary)
      throws IOException {
    return ChangeRunner.run(
        context,
        pool,
        names -> {
          var found = thinPool(names, pool);
          warnIfReservationIsIneffective(found, settings);
          return ChangeSet.of(settings.options(found.uuid()).toPortableChanges())
              .withSummary(summary);
        });
  }

  /// Configures auto-extend for a thin pool.
  ///
  /// @param settings may contain only the maximum size; without one, the pool keeps its maximum
  /// @param thresholdPercent 0 to disable
  public ChangeSetResult autoExtend(
      StorageAddress pool, PoolUpdateRequest settings, int thresholdPercent, int stepPercent)
      throws IOException {
    return ChangeRunner.runOne(
        context,
        pool,
        names -> autoExtendChange(thinPool(names, pool), settings, thresholdPercent, stepPercent));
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
        metadataBytes == 0
            ? ""
            : " and %s of metadata".formatted(HumanFormat.flooredBytes(metadataBytes));
    return ChangeSet.of(changes)
        .withSummary(
            "pool extended to %s of data%s"
                .formatted(HumanFormat.flooredBytes(dataBytes), andMetadata));
  }

  private void warnIfReservationIsIneffective(Pool pool, PoolUpdateRequest settings) {
    var file = pool.dataFile();
    if (Boolean.TRUE.equals(settings.reserveSpace())
        && file != null
        && file.needsSpaceToOverwrite()) {
      context.warn(
          "%s is copy-on-write, so reserved space does not protect its writes; convert it with '%s'"
              .formatted(file.path(), RemedyAction.MOVE_POOL.of("DIRECTORY").command()));
    }
  }

  private static Change autoExtendChange(
      Pool pool, PoolUpdateRequest settings, int threshold, int step) throws StorageException {
    var wanted = settings.options(pool.uuid());
    if (wanted.hasAdvancedOptions()
        || wanted.discards() != null
        || wanted.errorIfNoSpace() != null) {
      throw new StorageException.InvalidArgument(
          "an auto-extend threshold can be combined only with a step in percent and a maximum; set other options separately");
    }
    var current = pool.autoExtend();
    var maximum =
        wanted.autoExtendMaximumBytes() == null && current != null
            ? current.maximumBytes()
            : wanted.autoExtendMaximumBytes();
    return new Change.SetAutoExtend(
        wanted.pool(),
        threshold == 0 ? null : new Pool.AutoExtendRule(threshold, step, true, maximum));
  }

  private static Pool thinPool(VolumeNameResolver names, StorageAddress address)
      throws StorageException {
    return address.path().isEmpty()
        ? find(names, "", Pool::isThin)
        : names.pool(address.path(), "thin pool", Pool::isThin);
  }
}
