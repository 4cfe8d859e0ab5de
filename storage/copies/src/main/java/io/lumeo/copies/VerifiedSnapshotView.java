package io.lumeo.copies;

import static io.lumeo.storage.content.MappedRange.UNIT_BYTES;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A storage system that compares what it reads from one snapshot with the [BlockChecksums] of all
/// earlier backups and copies. Without that, a transfer from LVM to another destination would give
/// rotten data a valid checksum.
///
/// A transfer must be able to rescue data from a full or read-only disk, so it continues with a
/// warning if the checksums are unavailable. Thread-safe.
public final class VerifiedSnapshotView extends ForwardingStorageSystem {
  private static final System.Logger LOG = System.getLogger(VerifiedSnapshotView.class.getName());

  private final Volume snapshot;
  private final Path state;
  private final EarlierBackups backups;
  private final boolean isSalvaging;
  private @Nullable BlockChecksums checksums;
  private boolean isUnavailable;
  private List<VolumeRange> damage = List.of();

  private VerifiedSnapshotView(
      StorageSystem system,
      Volume snapshot,
      Path state,
      EarlierBackups backups,
      boolean isSalvaging) {
    super(system);
    this.snapshot = snapshot;
    this.state = state;
    this.backups = backups;
    this.isSalvaging = isSalvaging;
  }

  /// The backups that may have checksums which the [BlockChecksums] lack.
  public interface EarlierBackups {
    /// Compares ranges of the snapshot with them, and marks the damage.
    ///
    /// @throws StorageException.Damaged if the snapshot differs
    void check(List<VolumeRange> ranges) throws StorageException;
  }

  /// A transfer that accepts wrong data.
  public interface Salvage<T> {
    /// Reads the snapshot from `source`.
    ///
    /// @param wrong the ranges read so far that differ from their earlier checksums
    T from(StorageSystem source, Supplier<List<VolumeRange>> wrong) throws IOException;
  }

  /// Like [#transfer], but passes on the blocks that differ from their earlier checksums.
  public static <T> T salvage(
      StorageSystem system, Inventory inventory, Volume snapshot, Path state, Salvage<T> transfer)
      throws IOException {
    if (!lacksChecksums(inventory, snapshot)) {
      return transfer.from(system, List::of);
    }

    var view = new VerifiedSnapshotView(system, snapshot, state, _ -> {}, true);
    try {
      return transfer.from(view, view::damage);
    } finally {
      view.closeChecksums();
    }
  }

  private static boolean lacksChecksums(Inventory inventory, Volume snapshot) {
    return inventory.pool(snapshot.pool()).filter(Pool::lacksChecksums).isPresent();
  }

  /// Runs a backup or a copy on a view of its source, and marks the damage that it finds.
  ///
  /// @param inventory has the snapshot's pool. One that verifies its own reads needs no view
  /// @param state the state directory
  /// @throws StorageException.Damaged if a block differs from its earlier checksum
  public static <T> T transfer(
      StorageSystem system,
      Inventory inventory,
      Volume snapshot,
      Path state,
      EarlierBackups backups,
      SnapshotCopier.ChangeApplier applier,
      Operation<T> transfer)
      throws StorageException {
    if (SalvagedSnapshotView.isAdded(snapshot)) {
      return transfer.apply(system);
    }
    if (!lacksChecksums(inventory, snapshot)) {
      return ReadFailureView.transfer(system, snapshot, transfer);
    }
    var view = new VerifiedSnapshotView(system, snapshot, state, backups, false);
    try {
      return transfer.apply(view);
    } catch (StorageException.Damaged failure) {
      try {
        view.markDamage(applier);
      } catch (StorageException e) {
        failure.addSuppressed(e);
      }
      throw failure;
    } finally {
      view.closeChecksums();
    }
  }

  @Override
  public VolumeDataAccess data() {
    return new ForwardingDataAccess(system) {
      @Override
      public VolumeRangeChannel open(String volume, List<VolumeRange> ranges, boolean writable)
          throws StorageException {
        if (!volume.equals(snapshot.uuid())) {
          return super.open(volume, ranges, writable);
        }
        openChecksums();
        checkUnrecorded(ranges);
        return new VerifyingChannel(super.open(volume, ranges, writable), ranges);
      }
    };
  }

  private synchronized void openChecksums() throws StorageException.Cancelled {
    if (checksums == null && !isUnavailable) {
      try {
        checksums = BlockChecksums.open(state, system, snapshot);
      } catch (StorageException.Cancelled stopped) {
        throw stopped;
      } catch (IOException e) {
        giveUp(e);
      }
    }
  }

  private synchronized void checkUnrecorded(List<VolumeRange> ranges) throws StorageException {
    List<VolumeRange> unrecorded = List.of();
    try {
      if (checksums != null && !isUnavailable) {
        unrecorded = checksums.unrecorded(ranges);
      }
    } catch (IOException e) {
      giveUp(e);
    }
    if (!unrecorded.isEmpty()) {
      backups.check(unrecorded);
    }
  }

  private synchronized boolean matches(long offset, ByteBuffer unit) {
    try {
      return checksums == null || isUnavailable || checksums.matches(offset, unit);
    } catch (IOException e) {
      giveUp(e);
      return true;
    }
  }

  private synchronized void closeChecksums() {
    try {
      if (checksums != null) {
        checksums.close();
      }
    } catch (IOException e) {
      giveUp(e);
    }
  }

  private synchronized void giveUp(IOException failure) {
    isUnavailable = true;
    LOG.log(
        System.Logger.Level.WARNING,
        "%s was not compared with the checksums of earlier backups and copies: %s"
            .formatted(snapshot.name(), failure.getMessage()));
  }

  private synchronized List<VolumeRange> damage() {
    return damage;
  }

  private synchronized void addDamage(List<VolumeRange> ranges) throws StorageException.Damaged {
    damage = VolumeRange.union(damage, ranges);
    if (!isSalvaging) {
      throw DamageMark.refusal(Message.of("read"), snapshot.name(), damage);
    }
  }

  private synchronized void markDamage(SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    if (!damage.isEmpty()) {
      SnapshotDamage.mark(system, snapshot, damage, applier);
    }
  }

  private final class VerifyingChannel extends ForwardingRangeChannel {
    private final VolumeRangeChannel channel;
    private final List<VolumeRange> ranges;

    VerifyingChannel(VolumeRangeChannel channel, List<VolumeRange> ranges) {
      super(channel.sizeBytes());
      this.channel = channel;
      this.ranges = ranges;
    }

    /// Reads again after a mismatch, which may have arisen in transit.
    @Override
    public ByteBuffer read(long position, int lengthBytes) throws StorageException {
      for (boolean isRepeat = false; ; isRepeat = true) {
        var bytes = channel.read(position, lengthBytes);
        var wrong = mismatches(position, bytes);
        if (wrong.isEmpty()) {
          return bytes;
        }
        if (isRepeat) {
          addDamage(VolumeRange.normalize(wrong, snapshot.sizeBytes()));
          return bytes;
        }
      }
    }

    @Override
    protected <T> T forward(ChannelCall<T> call) throws StorageException {
      return call.apply(channel);
    }

    @Override
    public void close() throws StorageException {
      channel.close();
    }

    /// Compares the whole units in a buffer. Transfers read whole blocks of the pool.
    private List<VolumeRange> mismatches(long position, ByteBuffer bytes) {
      var wrong = new ArrayList<VolumeRange>();
      long begin = -position; // of each range in the buffer
      for (var range : ranges) {
        long first = range.offset() + Math.max(0, -begin);
        long end = Math.min(range.end(), range.offset() + bytes.remaining() - begin);
        for (long at = Math.ceilDiv(first, UNIT_BYTES) * UNIT_BYTES;
            at + UNIT_BYTES <= end;
            at += UNIT_BYTES) {
          int index = bytes.position() + (int) (begin + at - range.offset());
          if (!matches(at, bytes.slice(index, UNIT_BYTES))) {
            wrong.add(new VolumeRange(at, UNIT_BYTES));
          }
        }
        begin += range.lengthBytes();
      }
      return wrong;
    }
  }
}
