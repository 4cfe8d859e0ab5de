package io.lumeo.pools;

import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.JobMemory;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The changed ranges and the content of the volumes of one of Lumeo's own pools. Thread-safe.
final class PoolDataAccess implements VolumeDataAccess {
  /// Bounds the size of a server's response. Further ranges are verified instead of skipped.
  private static final int MAX_UNMODIFIED_EXTENTS = 1 << 18;

  /// What the callers' copies of a list of changed ranges take.
  private static final long BYTES_PER_RANGE = 80;

  /// The number of changed ranges between two checks of the free memory.
  private static final int RANGES_PER_MEMORY_CHECK = 4096;

  private final String name;
  private final PoolAccessor access;
  private final Supplier<CloneBasedInspector> inspections;

  PoolDataAccess(String name, PoolAccessor access, Supplier<CloneBasedInspector> inspections) {
    this.name = name;
    this.access = access;
    this.inspections = inspections;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    return access.withPool(pool -> {
      var state = access.readState(pool);
      var newer = PoolChangeValidator.requireVolume(state, snapshot).name();
      var older = base == null ? null : PoolChangeValidator.requireVolume(state, base).name();
      try {
        var written = new ArrayList<VolumeRange>();
        var emptied = new ArrayList<VolumeRange>();
        var isTooLarge = new AtomicBoolean();
        pool.volumes()
            .changes(
                newer,
                older,
                begin,
                (offset, lengthBytes, kind) -> {
                  (kind == ExtentState.HOLE ? emptied : written)
                      .add(new VolumeRange(offset, lengthBytes));
                  int count = written.size() + emptied.size();
                  if (count % RANGES_PER_MEMORY_CHECK == 0
                      && !JobMemory.hasCapacity(BYTES_PER_RANGE * count)) {
                    isTooLarge.set(true);
                  }
                  return count < limit && !isTooLarge.get();
                });
        if (isTooLarge.get()) {
          throw JobMemory.exceeded("the list of the changed blocks of '%s'".formatted(newer));
        }
        return new SnapshotDelta(written, emptied);
      } catch (IOException e) {
        throw StorageException.from("list the changed blocks of '%s'".formatted(newer), e);
      }
    });
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return access.withPool(pool -> {
      var volume = PoolChangeValidator.requireVolume(access.readState(pool), snapshot);
      if (!volume.isSnapshot()) {
        return List.of();
      }
      var found = new ArrayList<VolumeRange>();
      pool.volumes()
          .unmodified(
              volume.name(),
              (offset, lengthBytes, _) -> {
                found.add(new VolumeRange(offset, lengthBytes));
                return found.size() < MAX_UNMODIFIED_EXTENTS;
              });
      return found;
    });
  }

  @Override
  public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
      throws StorageException {
    return access.withPool(pool -> {
      var checksums = pool.volumes().checksums().orElse(null);
      return checksums == null
          ? Optional.empty()
          : access.withDevice(
              volume,
              "read the checksums of",
              device -> new RecordedChecksumDigest(device, checksums).of(ranges));
    });
  }

  /// Opens ranges of a volume for a transfer. An unserved pool stays open, and locked against other
  /// processes, until the result is closed or a server starts.
  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    try {
      var use = access.acquirePool();
      try {
        return use.call(pool -> {
          var found = PoolChangeValidator.requireVolume(access.readState(pool), volume);
          BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
          return new PoolRangeChannel(
              new BlockDeviceRangeChannel(
                  found.name(), pool.volumes().openForCommand(found.id()), () -> {}, parts),
              use);
        });
      } catch (IOException | RuntimeException e) {
        use.close();
        throw e;
      }
    } catch (IOException e) {
      throw StorageException.from("open a volume of " + name, e);
    }
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return inspections.get().inspect(request, progress);
  }

  /// A channel that keeps its pool open. Once a server has taken the pool, its completed writes are
  /// durable, and its I/O fails with [StorageException.Busy].
  private static final class PoolRangeChannel extends ForwardingRangeChannel {
    private final VolumeRangeChannel channel;
    private final SharedPoolConnection.PoolReference pool;

    PoolRangeChannel(VolumeRangeChannel channel, SharedPoolConnection.PoolReference pool) {
      super(channel.sizeBytes());
      this.channel = channel;
      this.pool = pool;
    }

    @Override
    public boolean allowsConcurrentReads() {
      return channel.allowsConcurrentReads();
    }

    @Override
    public void close() throws StorageException {
      try (pool) {
        pool.change(_ -> {
          channel.close();
          return true;
        });
      } catch (StorageException.Busy busy) {
        if (!pool.isHandedOver()) {
          throw busy;
        }
      } catch (IOException e) {
        throw StorageException.from("close the pool", e);
      }
    }

    @Override
    protected <T> T forward(ChannelCall<T> call) throws StorageException {
      try {
        return pool.call(_ -> call.apply(channel));
      } catch (IOException e) {
        throw StorageException.from("reach the pool", e);
      }
    }
  }
}
