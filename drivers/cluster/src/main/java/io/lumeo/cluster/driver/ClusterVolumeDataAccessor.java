package io.lumeo.cluster.driver;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.nbd.server.TemporaryNbdServer;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads and writes volume data for copies, inspections and trims, each through its own
/// [EmbeddedGateway]. Thread-safe.
record ClusterVolumeDataAccessor(MasterConnection masters) {
  /// A task that uses the NBD address of a volume.
  @FunctionalInterface
  interface NbdTask<T> {
    T run(String address) throws StorageException;
  }

  /// Transfers no data: the datanodes report which blocks differ.
  ///
  /// @param base null to compare with an empty volume
  SnapshotDelta delta(VolumeInfo snapshot, @Nullable VolumeInfo base) throws StorageException {
    var written = new ArrayList<VolumeRange>();
    var emptied = new ArrayList<VolumeRange>();
    try (var gateway = EmbeddedGateway.start(masters);
        var newer = gateway.open(uuidOfSnapshot(snapshot));
        var older = base == null ? null : gateway.open(uuidOfSnapshot(base))) {
      if (older == null) {
        written.addAll(allocated(newer, 0, newer.sizeBytes()));
      } else {
        newer.changesSince(
            older,
            0,
            newer.sizeBytes(),
            (offset, length, state) ->
                (state == ExtentState.HOLE ? emptied : written)
                    .add(new VolumeRange(offset, length)));
      }
      return new SnapshotDelta(
          VolumeRange.normalize(written, newer.sizeBytes()),
          VolumeRange.normalize(emptied, newer.sizeBytes()));
    } catch (IOException e) {
      throw ClusterErrorMapper.of("list the changed blocks of '%s'".formatted(snapshot.name()), e);
    }
  }

  private static String uuidOfSnapshot(VolumeInfo snapshot) throws StorageException {
    if (!snapshot.snapshot()) {
      throw new StorageException.Unsupported(
          "'%s' is not a snapshot and may change during the comparison; create a snapshot first"
              .formatted(snapshot.name()));
    }
    return snapshot.uuid();
  }

  VolumeRangeChannel open(VolumeInfo volume, List<VolumeRange> parts) throws StorageException {
    var gateway = EmbeddedGateway.start(masters);
    try {
      return new BlockDeviceRangeChannel(
          volume.name(), gateway.open(volume.uuid()), gateway, parts);
    } catch (IOException e) {
      gateway.close();
      throw ClusterErrorMapper.of("open '%s'".formatted(volume.name()), e);
    }
  }

  /// Serves a volume on a private Unix socket while `client` runs.
  <T> T serve(Volume volume, NbdTask<T> client) throws StorageException {
    try (var gateway = EmbeddedGateway.start(masters);
        var device = gateway.open(volume.uuid());
        var server = TemporaryNbdServer.start(device)) {
      return client.run(server.address());
    } catch (IOException e) {
      throw ClusterErrorMapper.of("open '%s'".formatted(volume.name()), e);
    }
  }

  /// Frees zero-filled blocks. The lease excludes other writers, so no write can occur between the
  /// read and the hole punch.
  ///
  /// @return the bytes freed per replica
  long trim(VolumeInfo volume, ProgressMonitor progress) throws StorageException {
    var action = "deallocate the zeroed blocks of '%s'".formatted(volume.name());
    try (var gateway = EmbeddedGateway.start(masters);
        var device = gateway.open(volume.uuid())) {
      var geometry = gateway.geometry();
      long freed = 0;
      for (long at = 0; at < device.sizeBytes(); at += geometry.extentBytes()) {
        progress.report(action, at, device.sizeBytes());
        if (progress.isCancelled()) {
          throw new StorageException.Cancelled(
              "the trim of '%s' was stopped; nothing is lost".formatted(volume.name()));
        }
        for (var data :
            allocated(device, at, Math.min(geometry.extentBytes(), device.sizeBytes() - at))) {
          freed += punchZeroes(device, data, geometry.blockBytes());
        }
        device.flush();
      }
      return freed;
    } catch (IOException e) {
      throw ClusterErrorMapper.of(action, e);
    }
  }

  private static List<VolumeRange> allocated(BlockDevice device, long offset, long lengthBytes)
      throws IOException {
    var found = new ArrayList<VolumeRange>();
    device.extents(
        offset,
        lengthBytes,
        (from, length, state) -> {
          if (state != ExtentState.HOLE) {
            found.add(new VolumeRange(from, length));
          }
          return true;
        });
    return found;
  }

  private static long punchZeroes(BlockDevice device, VolumeRange data, int blockBytes)
      throws IOException {
    var zeroes = MemorySegment.ofArray(new byte[blockBytes]);
    var block = MemorySegment.ofArray(new byte[blockBytes]);
    long freed = 0;
    for (long at = data.offset(); at + blockBytes <= data.end(); at += blockBytes) {
      device.read(at, block);
      if (block.mismatch(zeroes) < 0) {
        device.writeZeroes(at, blockBytes, WriteZeroesMode.MAY_PUNCH);
        freed += blockBytes;
      }
    }
    return freed;
  }
}
