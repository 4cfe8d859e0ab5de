package io.lumeo.cli;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.pools.AllocationView;
import io.lumeo.pools.ChangedExtent;
import io.lumeo.pools.ExportView;
import io.lumeo.pools.Health;
import io.lumeo.pools.PoolChange;
import io.lumeo.pools.PoolView;
import io.lumeo.pools.SnapshotRequest;
import io.lumeo.pools.StatusView;
import io.lumeo.pools.TrimView;
import io.lumeo.pools.VolumeChange;
import io.lumeo.pools.VolumeRequest;
import io.lumeo.pools.VolumeService;
import io.lumeo.pools.VolumeView;
import io.lumeo.rest.Difference;
import io.lumeo.storage.Records;
import io.lumeo.thin.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A pool of which every change is written down, as a server does it over HTTP.
///
/// @param directory of the pool
record ChronicledVolumes(VolumeService volumes, Path directory, Chronicle chronicle)
    implements VolumeService {
  private static final String SNAPSHOT = "snapshot";

  @FunctionalInterface
  private interface Change<T> {
    T make() throws IOException;
  }

  /// An object as it is at one moment; null when it is not there.
  @FunctionalInterface
  private interface Look {
    @Nullable Record now() throws IOException;
  }

  /// @param name of what is changed, or made
  private <T> T noted(String verb, String name, Look before, Look after, Change<T> change)
      throws IOException {
    long begunNanos = System.nanoTime();
    var was = before.now();
    var kind = kind(was);
    var object = kind + "s/" + name;
    var ending =
        chronicle.begin(
            directory,
            kind + "." + verb,
            was == null ? List.of(object) : List.of(object, uuid(was)));
    try {
      var made = change.make();
      ending.saw(List.of(doing(kind, verb, name, was, after.now(), begunNanos, null)));
      return made;
    } catch (IOException | RuntimeException e) {
      ending.saw(List.of(doing(kind, verb, name, was, was, begunNanos, e)));
      throw e;
    }
  }

  private static String kind(@Nullable Record known) {
    return switch (known) {
      case PoolView _ -> "pool";
      case VolumeView volume when volume.isSnapshot() -> SNAPSHOT;
      case null, default -> "volume";
    };
  }

  private static Chronicle.Doing doing(
      String kind,
      String verb,
      String name,
      @Nullable Record was,
      @Nullable Record is,
      long begunNanos,
      @Nullable Exception failure) {
    var known = was == null ? is : was;
    return new Chronicle.Doing(
        kind + "." + verb,
        kind + "s/" + name,
        known == null ? "" : uuid(known),
        Difference.of(Records.toTree(was), Records.toTree(is)),
        Duration.ofNanos(System.nanoTime() - begunNanos),
        failure == null ? null : String.valueOf(failure.getMessage()));
  }

  private static String uuid(Record known) {
    return known instanceof VolumeView volume ? volume.uuid() : ((PoolView) known).uuid();
  }

  private Look volume(String name) {
    return () -> {
      try {
        return volumes.get(name);
      } catch (StorageException.NotFound _) {
        return null;
      }
    };
  }

  @Override
  public PoolView changePool(PoolChange change) throws IOException {
    return noted("change", "pool", volumes::pool, volumes::pool, () -> volumes.changePool(change));
  }

  @Override
  public void message(String message) throws IOException {
    noted(
        "message",
        "pool",
        volumes::pool,
        volumes::pool,
        () -> {
          volumes.message(message);
          return message;
        });
  }

  @Override
  public VolumeView create(VolumeRequest request) throws IOException {
    var volume = volume(request.name());
    return noted("create", request.name(), volume, volume, () -> volumes.create(request));
  }

  @Override
  public List<VolumeView> snapshot(List<SnapshotRequest> requests) throws IOException {
    long begunNanos = System.nanoTime();
    var ending =
        chronicle.begin(
            directory,
            SNAPSHOT + ".create",
            requests.stream().map(one -> SNAPSHOT + "s/" + one.name()).toList());
    try {
      var made = volumes.snapshot(requests);
      ending.saw(
          made.stream()
              .map(one -> doing(SNAPSHOT, "create", one.name(), null, one, begunNanos, null))
              .toList());
      return made;
    } catch (IOException | RuntimeException e) {
      ending.saw(
          requests.stream()
              .map(one -> doing(SNAPSHOT, "create", one.name(), null, null, begunNanos, e))
              .toList());
      throw e;
    }
  }

  @Override
  public VolumeView change(String name, VolumeChange change) throws IOException {
    var nextName = change.name() == null ? name : change.name();
    return noted(
        "change", name, volume(name), volume(nextName), () -> volumes.change(name, change));
  }

  @Override
  public VolumeView rollback(String volume, String snapshot, Progress progress) throws IOException {
    return noted(
        "rollback",
        volume,
        volume(volume),
        volume(volume),
        () -> volumes.rollback(volume, snapshot, progress));
  }

  @Override
  public TrimView trim(String name, Progress progress) throws IOException {
    return noted("trim", name, volume(name), volume(name), () -> volumes.trim(name, progress));
  }

  @Override
  public void delete(String name, Progress progress) throws IOException {
    noted(
        "delete",
        name,
        volume(name),
        volume(name),
        () -> {
          volumes.delete(name, progress);
          return name;
        });
  }

  // What only looks

  @Override
  public Health health() throws IOException {
    return volumes.health();
  }

  @Override
  public PoolView pool() throws IOException {
    return volumes.pool();
  }

  @Override
  public StatusView status() throws IOException {
    return volumes.status();
  }

  @Override
  public AllocationView allocation(int parts) throws IOException {
    return volumes.allocation(parts);
  }

  @Override
  public List<VolumeView> list() throws IOException {
    return volumes.list();
  }

  @Override
  public VolumeView get(String name) throws IOException {
    return volumes.get(name);
  }

  @Override
  public VolumeView show(String name, Progress progress) throws IOException {
    return volumes.show(name, progress);
  }

  @Override
  public List<ChangedExtent> changes(String snapshot, @Nullable String since, long begin, int limit)
      throws IOException {
    return volumes.changes(snapshot, since, begin, limit);
  }

  @Override
  public BlockDevice open(String name) throws IOException {
    return volumes.open(name);
  }

  @Override
  public List<ExportView> exports() throws IOException {
    return volumes.exports();
  }

  @Override
  public void close() throws IOException {
    volumes.close();
  }
}
