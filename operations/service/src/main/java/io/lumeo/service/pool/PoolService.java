package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeReport;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.SizeChange;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import io.lumeo.storage.naming.NameResolver;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.ArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Changes pools of any system. The path of an address may be empty if there is only one thin pool.
public record PoolService(ServiceContext context) {
  /// Changes one property of a pool or volume group, in a single plan.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport update(Address pool, PoolChange wanted) throws StorageFailure, IOException {
    return ChangeRunner.one(
        context, pool.system(), names -> wanted.of(find(names, pool.path(), Pool::isThin).uuid()));
  }

  /// Extends the data, the metadata, or both. At least one must be given.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport extend(Address pool, @Nullable SizeChange data, @Nullable SizeChange metadata)
      throws StorageFailure, IOException {
    return ChangeRunner.run(
        context, pool.system(), names -> extension(thinPool(names, pool), data, metadata));
  }

  /// Changes the settings of a thin pool, in as many plans as its driver needs.
  ///
  /// @param summary for the report
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport configure(Address pool, PoolChange settings, String summary)
      throws StorageFailure, IOException {
    return ChangeRunner.run(
        context,
        pool.system(),
        names ->
            ChangeSet.of(settings.options(thinPool(names, pool).uuid()).simplest())
                .saying(summary));
  }

  /// Configures auto-extend for a thin pool.
  ///
  /// @param settings may contain only the maximum size
  /// @param thresholdPercent 0 to disable
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport autoExtend(
      Address pool, PoolChange settings, int thresholdPercent, int stepPercent)
      throws StorageFailure, IOException {
    return ChangeRunner.one(
        context,
        pool.system(),
        names ->
            selfExtension(
                settings.options(thinPool(names, pool).uuid()), thresholdPercent, stepPercent));
  }

  /// Sends a dm-thin message, such as `create_thin 0`.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport sendMessage(Address pool, String message) throws StorageFailure, IOException {
    return ChangeRunner.run(
        context,
        pool.system(),
        names -> {
          var uuid = find(names, pool.path(), Pool::isThin).uuid();
          return ChangeSet.of(new Change.SendPoolMessage(uuid, message))
              .saying("'%s' done".formatted(message));
        });
  }

  /// The pool of that name; without a name, the only one that `wanted` accepts.
  ///
  /// @throws StorageFailure.Refused if there are several
  public static Pool find(NameResolver names, String name, Predicate<Pool> wanted)
      throws StorageFailure {
    if (!name.isEmpty()) {
      return names.pool(name);
    }
    var pools = names.inventory().pools().stream().filter(wanted).toList();
    if (pools.size() == 1) {
      return pools.getFirst();
    }
    var system = names.systemName();
    if (pools.isEmpty()) {
      throw new StorageFailure.NotFound(
          "no matching pool found on %s".formatted(system),
          RemedyAction.SERVE_POOL
              .of()
              .withInstruction("create one with '{command}', or specify its directory with --dir"));
    }
    throw new StorageFailure.Refused(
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
        .saying(
            "pool extended to %s of data%s".formatted(HumanFormat.flooredBytes(dataBytes), andMetadata));
  }

  private static Change selfExtension(Change.SetPoolOptions wanted, int threshold, int step)
      throws StorageException {
    if (wanted.hasRareOptions() || wanted.discards() != null || wanted.errorIfNoSpace() != null) {
      throw new StorageException.InvalidArgument(
          "--auto-extend-at can be combined only with --auto-extend-by and"
              + " --auto-extend-max; set other options separately");
    }
    return new Change.SetSelfExtension(
        wanted.pool(),
        threshold == 0
            ? null
            : new Pool.SelfExtension(threshold, step, true, wanted.autoExtendMaximumBytes()));
  }

  private static Pool thinPool(NameResolver names, Address address) throws StorageFailure {
    return address.path().isEmpty()
        ? find(names, "", Pool::isThin)
        : names.pool(address.path(), "thin pool", Pool::isThin);
  }
}
