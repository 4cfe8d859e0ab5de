package io.lumeo.cluster.driver;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ZeroMode;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.Progress;
import io.lumeo.nbd.server.PrivateServer;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.BlockDeviceParts;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.VolumeParts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads and writes the bytes of volumes for copies, inspections and trims, each through a
/// [PrivateGateway] of its own. Safe for use by several threads.
record VolumeContent(Masters masters) {
  /// Work with the NBD address of a volume.
  @FunctionalInterface
  interface Client<T> {
    T at(String address) throws StorageFailure;
  }

  /// No data travels: the datanodes say which blocks differ.
  ///
  /// @param base null for a volume that never held anything
  Delta delta(VolumeInfo snapshot, @Nullable VolumeInfo base) throws StorageFailure {
    var written = new ArrayList<Extent>();
    var emptied = new ArrayList<Extent>();
    try (var gateway = PrivateGateway.start(masters);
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
                (state == ExtentState.HOLE ? emptied : written).add(new Extent(offset, length)));
      }
      return new Delta(
          Extent.tidy(written, newer.sizeBytes()), Extent.tidy(emptied, newer.sizeBytes()));
    } catch (IOException e) {
      throw ClusterFailures.of("tell what '%s' holds".formatted(snapshot.name()), e);
    }
  }

  private static String uuidOfSnapshot(VolumeInfo snapshot) throws StorageFailure {
    if (!snapshot.snapshot()) {
      throw new StorageFailure.Unsupported(
          "'%s' is no snapshot, and changes while it is compared; take one of it"
              .formatted(snapshot.name()));
    }
    return snapshot.uuid();
  }

  VolumeParts open(VolumeInfo volume, List<Extent> parts) throws StorageFailure {
    var gateway = PrivateGateway.start(masters);
    try {
      return new BlockDeviceParts(volume.name(), gateway.open(volume.uuid()), gateway, parts);
    } catch (IOException e) {
      gateway.close();
      throw ClusterFailures.of("open '%s'".formatted(volume.name()), e);
    }
  }

  /// Serves one volume on a Unix socket that only this user reaches, while `client` works.
  <T> T serve(Volume volume, Client<T> client) throws StorageFailure {
    try (var gateway = PrivateGateway.start(masters);
        var device = gateway.open(volume.uuid());
        var server = PrivateServer.start(device)) {
      return client.at(server.address());
    } catch (IOException e) {
      throw ClusterFailures.of("open '%s'".formatted(volume.name()), e);
    }
  }

  /// Gives back the blocks that hold only zeroes. The lease keeps every other writer out, so no
  /// write can come between the look and the punch.
  ///
  /// @return their bytes, of one replica
  long trim(VolumeInfo volume, Progress progress) throws StorageFailure {
    var what = "give the blocks of zeroes of '%s' back to the pool".formatted(volume.name());
    try (var gateway = PrivateGateway.start(masters);
        var device = gateway.open(volume.uuid())) {
      var geometry = gateway.geometry();
      long freed = 0;
      for (long at = 0; at < device.sizeBytes(); at += geometry.extentBytes()) {
        progress.report(what, at, device.sizeBytes());
        if (progress.isCancelled()) {
          throw new StorageFailure.Cancelled(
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
      throw ClusterFailures.of(what, e);
    }
  }

  private static List<Extent> allocated(BlockDevice device, long offset, long lengthBytes)
      throws IOException {
    var found = new ArrayList<Extent>();
    device.extents(
        offset,
        lengthBytes,
        (from, length, state) -> {
          if (state != ExtentState.HOLE) {
            found.add(new Extent(from, length));
          }
          return true;
        });
    return found;
  }

  private static long punchZeroes(BlockDevice device, Extent data, int blockBytes)
      throws IOException {
    var zeroes = MemorySegment.ofArray(new byte[blockBytes]);
    var block = MemorySegment.ofArray(new byte[blockBytes]);
    long freed = 0;
    for (long at = data.offset(); at + blockBytes <= data.end(); at += blockBytes) {
      device.read(at, block);
      if (block.mismatch(zeroes) < 0) {
        device.writeZeroes(at, blockBytes, ZeroMode.MAY_PUNCH);
        freed += blockBytes;
      }
    }
    return freed;
  }
}
