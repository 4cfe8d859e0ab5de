package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A storage system with one more snapshot: a damaged one with zeroes for whatever is unreadable.
/// Copies and backups transfer it like any other. It has its own UUID, so that none of them becomes
/// the base of a later transfer, or the reference of a scrub. Thread-safe.
public final class SalvagedSnapshotView extends ForwardingStorageSystem {
  private static final int PAGE_BYTES = 4096;

  /// Tells the added snapshot from a stored one with salvaged data. No transfer passes it on.
  private static final String ADDED = "lumeo.salvaging";

  private final Volume damaged;
  private final Volume salvaged;
  private final AtomicReference<List<VolumeRange>> unreadable = new AtomicReference<>(List.of());

  public SalvagedSnapshotView(StorageSystem system, Volume damaged) {
    super(system);
    this.damaged = damaged;
    var old = damaged.attributes();
    var withoutAliasOrDamage = old.with().alias(null).damage(null).holders(null).build();
    salvaged =
        damaged
            .withUuid(
                UUID.nameUUIDFromBytes(
                        ("unreadable " + damaged.uuid()).getBytes(StandardCharsets.UTF_8))
                    .toString())
            .withName(damaged.name() + "-salvaged")
            .withAttributes(withoutAliasOrDamage)
            .withTags(
                VolumeTags.withInherited(List.of(VolumeTags.SALVAGED, ADDED), damaged.tags()));
  }

  /// Whether a snapshot exists only in such a view. It cannot be held or marked, and may read
  /// differently next time.
  public static boolean isAdded(Volume snapshot) {
    return snapshot.tags().contains(ADDED);
  }

  /// The added snapshot.
  public Volume snapshot() {
    return salvaged;
  }

  /// The ranges that have been replaced by zeroes, or that were known to have wrong data.
  public List<VolumeRange> damage() {
    var lost =
        VolumeDamage.ranges(
            VolumeDamage.of(damaged).stream().filter(one -> one.lostWith() != null).toList());
    return Stream.of(unreadable.get(), DamageMark.ranges(DamageMark.in(damaged.tags())))
        .reduce(lost, VolumeRange::union);
  }

  @Override
  public Inventory inventory() throws StorageException {
    return withSnapshot(system.inventory());
  }

  /// Returns all volumes, because the system does not know the names of this view.
  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return scope.probesContent() ? inventory() : basicInventory();
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return withSnapshot(system.basicInventory());
  }

  @Override
  public VolumeDataAccess data() {
    return new ForwardingDataAccess(system) {
      @Override
      public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
        return base != null && real(base).equals(real(snapshot))
            ? new SnapshotDelta(List.of(), List.of())
            : system.data().delta(real(snapshot), base == null ? null : real(base));
      }

      @Override
      public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
          throws StorageException {
        return volume.equals(salvaged.uuid())
            ? Optional.empty()
            : super.recordedDigest(volume, ranges);
      }

      @Override
      public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
        return system.data().unmodifiedExtents(real(snapshot));
      }

      @Override
      public VolumeRangeChannel open(String volume, List<VolumeRange> ranges, boolean writable)
          throws StorageException {
        var channel = system.data().open(real(volume), ranges, writable);
        return volume.equals(salvaged.uuid()) ? new SalvagingChannel(channel, ranges) : channel;
      }
    };
  }

  private String real(String uuid) {
    return uuid.equals(salvaged.uuid()) ? damaged.uuid() : uuid;
  }

  private Inventory withSnapshot(Inventory inventory) {
    return inventory.withVolumes(
        Stream.concat(inventory.volumes().stream(), Stream.of(salvaged)).toList());
  }

  private final class SalvagingChannel implements VolumeRangeChannel {
    private final VolumeRangeChannel channel;
    private final List<VolumeRange> ranges;

    SalvagingChannel(VolumeRangeChannel channel, List<VolumeRange> ranges) {
      this.channel = channel;
      this.ranges = ranges;
    }

    @Override
    public long sizeBytes() {
      return channel.sizeBytes();
    }

    /// Reads a range, with zeroes for its unreadable parts. A range that has failed once stays
    /// zeroes, so that the copy can be verified.
    @Override
    public ByteBuffer read(long position, int lengthBytes) throws StorageException {
      var parts = inVolume(position, lengthBytes);
      try {
        if (VolumeRange.intersect(parts, unreadable.get()).isEmpty()) {
          return channel.read(position, lengthBytes);
        }
      } catch (StorageException.CommandFailed | StorageException.Unavailable failure) {
        if (lengthBytes <= PAGE_BYTES) {
          // A lost connection is not a bad sector.
          if (!system
              .scrub()
              .checksums(damaged.uuid(), parts, PAGE_BYTES)
              .contains(DataChecksums.UNREADABLE)) {
            throw failure;
          }
          unreadable.accumulateAndGet(parts, VolumeRange::union);
        }
      }
      var bytes = ByteBuffer.allocate(lengthBytes);
      if (lengthBytes > PAGE_BYTES) {
        int half = Math.ceilDiv(lengthBytes, 2 * PAGE_BYTES) * PAGE_BYTES;
        bytes.put(read(position, half)).put(read(position + half, lengthBytes - half));
      }
      return bytes.rewind();
    }

    @Override
    public byte[] digest() throws StorageException {
      return PaddedDigest.of(this);
    }

    @Override
    public void write(long position, ByteBuffer bytes) throws StorageException {
      channel.write(position, bytes);
    }

    @Override
    public void zero() throws StorageException {
      channel.zero();
    }

    @Override
    public void close() throws StorageException {
      channel.close();
    }

    private List<VolumeRange> inVolume(long position, int lengthBytes) {
      var parts = new ArrayList<VolumeRange>();
      long begin = 0;
      for (var range : ranges) {
        long from = Math.max(position, begin);
        long to = Math.min(position + lengthBytes, begin + range.lengthBytes());
        if (from < to) {
          parts.add(new VolumeRange(range.offset() + from - begin, to - from));
        }
        begin += range.lengthBytes();
      }
      return parts;
    }
  }
}
