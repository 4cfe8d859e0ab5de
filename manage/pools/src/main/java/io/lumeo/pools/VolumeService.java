package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.thin.Progress;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What the driver needs of a pool that is open in this process: [LocalVolumes]. It is an interface
/// so that tests can make each call fail. Its changes have no plan and no record, so only the steps
/// of a plan make them.
///
/// Failures that the caller can meet are [io.lumeo.block.StorageException]s. Implementations are
/// safe for use by many threads.
public interface VolumeService extends Closeable {
  /// How the pool is. Told at once, whatever is being done.
  Health health() throws IOException;

  PoolView pool() throws IOException;

  /// The kernel's status line, after a commit, as the kernel does it.
  StatusView status() throws IOException;

  /// How the data is spread over the data device.
  ///
  /// @param parts the most parts to tell of, 1 to 4096
  AllocationView allocation(int parts) throws IOException;

  PoolView changePool(PoolChange change) throws IOException;

  /// Carries out one of the kernel's message strings.
  void message(String message) throws IOException;

  /// Volumes, clones and snapshots by name, without the figures that take a walk.
  List<VolumeView> list() throws IOException;

  /// One of them, without the figures that take a walk.
  VolumeView get(String name) throws IOException;

  /// One of them, with exclusive and shared bytes.
  VolumeView show(String name, Progress progress) throws IOException;

  VolumeView create(VolumeRequest request) throws IOException;

  /// Takes all the snapshots at one instant, or none.
  List<VolumeView> snapshot(List<SnapshotRequest> requests) throws IOException;

  VolumeView change(String name, VolumeChange change) throws IOException;

  /// Makes the volume's content that of the snapshot. What it held is lost.
  ///
  /// @throws io.lumeo.block.StorageException.Unsupported if they have no ancestor in common
  /// @throws io.lumeo.block.StorageException.Busy if the volume has clients; the message names them
  VolumeView rollback(String volume, String snapshot, Progress progress) throws IOException;

  /// Gives whole blocks of zeroes back to the pool.
  TrimView trim(String name, Progress progress) throws IOException;

  void delete(String name, Progress progress) throws IOException;

  /// Where a snapshot may hold something else than another one: with a copy of that, which gets the
  /// size of the snapshot, this is all that a copy of the snapshot takes.
  ///
  /// @param since the other one, or null to compare with a volume that never held anything
  /// @param begin from which byte on
  /// @param limit the most to tell; who was told so many goes on where the last one ends
  List<ChangedExtent> changes(String snapshot, @Nullable String since, long begin, int limit)
      throws IOException;

  /// The bytes of a volume, which is in use until they are closed; those of a snapshot are only
  /// read. They are no longer there when this is closed.
  BlockDevice open(String name) throws IOException;

  /// What is served over NBD; nothing when no server runs.
  List<ExportView> exports() throws IOException;
}
