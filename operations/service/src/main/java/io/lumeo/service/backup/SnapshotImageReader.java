package io.lumeo.service.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.copies.SectorSizes;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.vm.RangeChannelDevice;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.RbdAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Opens the disk image in a snapshot of any system. Thread-safe.
///
/// @param name of the snapshot, for messages
public record SnapshotImageReader(ManagedHost host, Volume snapshot, String name) {
  /// The reader of a snapshot that has been looked up.
  public static SnapshotImageReader of(ResolvedSnapshot found) {
    return new SnapshotImageReader(found.host(), found.snapshot(), found.name());
  }

  /// Runs a function on the image.
  ///
  /// @param keyFile of an encrypted volume; null for those that this host knows
  /// @param reads is told every range that may have been read, on any thread
  public <T> T withImage(
      ImageMounter mounter,
      @Nullable Path keyFile,
      Consumer<VolumeRange> reads,
      ImageMounter.ImageFunction<T> function)
      throws IOException {
    SnapshotCopyRun.checkReadable(host);
    int sectorBytes = SectorSizes.ofContent(host.system(), snapshot);
    var whole = List.of(new VolumeRange(0, snapshot.sizeBytes()));
    var address = snapshot.attributes().address();
    // Ceph streams an image from its start for every backward seek, so QEMU reads that instead.
    if (address != null && RbdAddress.parse(address).isPresent()) {
      whole.forEach(reads);
      return mounter.withVolume(
          address, device -> mounter.withImage(device, name, sectorBytes, keyFile, function));
    }
    try (var channel = host.system().data().open(snapshot.uuid(), whole, false)) {
      var device = new RangeChannelDevice(channel, whole, reads::accept);
      try {
        return mounter.withImage(device, name, sectorBytes, keyFile, function);
      } finally {
        device.rethrowFailure();
      }
    }
  }

  /// Returns the ranges in which it may differ from another snapshot, from their mappings; empty if
  /// that is unknown.
  public Optional<List<VolumeRange>> rangesChangedSince(SnapshotImageReader other) {
    if (!host.settings().equals(other.host.settings())
        || !snapshot.pool().equals(other.snapshot.pool())
        || !Objects.equals(snapshot.origin(), other.snapshot.origin())
        || snapshot.sizeBytes() != other.snapshot.sizeBytes()) {
      return Optional.empty();
    }
    try {
      var delta = host.system().data().delta(snapshot.uuid(), other.snapshot.uuid());
      return Optional.of(VolumeRange.union(delta.written(), delta.emptied()));
    } catch (StorageException _) {
      return Optional.empty(); // as for a classic snapshot; the caller reads it instead
    }
  }
}
