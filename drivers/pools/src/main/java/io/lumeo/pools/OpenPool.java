package io.lumeo.pools;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.Units;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.ExportNames;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.thin.Progress;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.Volume;
import io.lumeo.thin.volume.Volumes;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A pool that is open in this process: the engine's [Volumes] and the NBD server in front of them.
///
/// Its changes have no plan and no record, so only the steps of a plan make them. They act on a
/// volume's thin id, since its name may go to another volume at any time. Not final, so that tests
/// can make a change fail. Safe for use by several threads.
public class OpenPool implements Closeable {
  /// Precedes the name of an incomplete copy in the NBD export name under which the copying process
  /// reaches it. The plain name is refused. No volume name contains a slash.
  public static final String INCOMPLETE_EXPORT_PREFIX = "incomplete/";

  /// More than any screen shows; each costs a metadata block read.
  private static final int MOST_PARTS = 4096;

  private final Volumes volumes;
  private final Serving serving;

  /// Takes over the pool: closing this closes it.
  public OpenPool(Volumes volumes, Serving serving) {
    this.volumes = volumes;
    this.serving = serving;
  }

  /// Opens an unserved pool. On a read-only file system, such as a backup, it can still be read.
  public static OpenPool open(PoolFiles files) throws IOException {
    try {
      return new OpenPool(Volumes.open(files, null), Serving.NOBODY);
    } catch (StorageException.ReadOnly _) {
      return new OpenPool(Volumes.openReadOnly(files), Serving.NOBODY);
    }
  }

  /// A view of this pool whose close leaves it open.
  public OpenPool lend() {
    return new OpenPool(volumes, serving) {
      @Override
      public void close() {}
    };
  }

  public Volumes volumes() {
    return volumes;
  }

  /// Volumes, clones and snapshots, by name.
  public List<Volume> list() {
    return volumes.list().stream().sorted(Comparator.comparing(Volume::name)).toList();
  }

  /// The NBD export names of a pool. Takes time in proportion to the number of volumes.
  public static ExportNames exportNames(Volumes volumes) throws IOException {
    var index = new PoolState.Index(volumes.list(), volumes::uuid, Map.of());
    return new PoolState(
            new OpenPool(volumes, Serving.NOBODY).summary(), index, List.of(), Instant.EPOCH)
        .exportNames();
  }

  /// What is served over NBD; nothing when no server runs.
  public List<ExportView> exports() throws IOException {
    return serving.exports();
  }

  /// The pool's details. Unlike [#summary] this passes over all volumes.
  public PoolView pool() throws IOException {
    var summary = summary();
    var capacity = volumes.capacity();
    var status = summary.status();
    var options = summary.options();
    var extension = options.autoExtension();
    return new PoolView(
        summary.name(),
        absolute(volumes.files().metadata()),
        absolute(volumes.files().data()),
        status.mode(),
        status.needsCheck(),
        new BigInteger(Long.toUnsignedString(status.transactionId())),
        status.dataBlockBytes(),
        status.dataTotalBytes(),
        status.dataUsedBytes(),
        status.dataFreeBytes(),
        status.metadataTotalBytes(),
        status.metadataUsedBytes(),
        summary.lowWaterBytes(),
        options.discard(),
        options.zeroNewBlocks(),
        options.readOnly(),
        options.errorIfNoSpace(),
        options.noSpaceTimeout().toSeconds(),
        options.commitPeriod().toSeconds(),
        extension == null ? null : extension.stepBytes(),
        extension == null ? null : extension.maximumBytes(),
        capacity.volumeCount(),
        capacity.snapshotCount(),
        capacity.virtualBytes(),
        capacity.overProvisioning(),
        capacity.overProvisioningWithoutSnapshots(),
        status.snapshotTime(),
        status.snapshotTicksLeft(),
        status.heldRoot(),
        summary.sequence(),
        summary.uuid());
  }

  PoolSummary summary() throws IOException {
    var file = volumes.files().metadata().getFileName().toString();
    return new PoolSummary(
        file.endsWith(".meta") ? file.substring(0, file.lastIndexOf('.')) : file,
        volumes.uuid().toString(),
        volumes.changeCount(),
        volumes.status(),
        volumes.options());
  }

  /// The reader is in another directory. A device keeps its name, which may be a link.
  private static String absolute(Path file) throws IOException {
    var directory = requireNonNull(file.toAbsolutePath().getParent());
    return directory.toRealPath().resolve(file.getFileName()).toString();
  }

  /// The kernel's status line, after a commit, as the kernel does it.
  public StatusView status() throws IOException {
    long sectors = volumes.status().dataTotalBytes() / Units.SECTOR_BYTES;
    return new StatusView("0 %d thin-pool %s".formatted(sectors, volumes.statusLine()));
  }

  /// How the data is spread over the data device, in at most so many parts: 1 to 4096.
  public AllocationView allocation(int parts) throws IOException {
    if (parts < 1 || parts > MOST_PARTS) {
      throw new StorageException.InvalidArgument(
          "a map of %d parts is not possible; ask for 1 to %d".formatted(parts, MOST_PARTS));
    }
    var status = volumes.status();
    return new AllocationView(
        Math.ceilDiv(status.dataTotalBlocks(), parts) * status.dataBlockBytes(),
        volumes.usedBytes(parts).stream().map(AllocationPart::new).toList());
  }

  /// Runs one action on the volumes that have its uuids in `state`.
  ///
  /// @return the bytes that a trim gave back, else 0
  long run(PoolAction action, PoolState state, Progress progress) throws IOException {
    switch (action) {
      case PoolAction.CreateVolume a ->
          volumes.createVolume(
              a.name(), a.sizeBytes(), a.tags(), a.quotaBytes(), a.externalOrigin());
      case PoolAction.Snapshots a ->
          volumes.createSnapshots(
              a.snapshots().stream()
                  .map(one ->
                      new Volumes.SnapshotRequest(
                          one.name(), state.get(one.originUuid()).id(), one.tags()))
                  .toList());
      case PoolAction.Clone a ->
          volumes.createClone(a.name(), state.get(a.originUuid()).id(), a.tags(), a.quotaBytes());
      case PoolAction.RemoveMade a ->
          delete(state.made(a.name(), a.plan()).orElseThrow(), progress);
      case PoolAction.Delete a -> delete(state.get(a.uuid()), progress);
      case PoolAction.Resize a -> resize(state.get(a.uuid()), a.sizeBytes());
      case PoolAction.Quota a -> volumes.setQuota(state.get(a.uuid()).id(), a.bytes());
      case PoolAction.Freeze a -> {
        var volume = state.get(a.uuid());
        serving.undisturbed(volume, () -> volumes.freeze(volume.id()));
      }
      case PoolAction.Relabel a -> relabel(state.get(a.uuid()), a.newName(), a.newTags());
      case PoolAction.RollBack a ->
          rollBack(state.get(a.uuid()), state.get(a.snapshotUuid()), progress);
      case PoolAction.Trim a -> {
        return trim(state.get(a.uuid()), progress);
      }
      case PoolAction.ExtendData a -> volumes.extendData(a.sizeBytes());
      case PoolAction.ExtendMetadata a -> volumes.extendMetadata(a.sizeBytes());
      case PoolAction.Configure a ->
          volumes.setOptions(
              PoolOptionChanges.apply(
                  a.options(), volumes.keptOptions(), volumes.status().dataBlockBytes()));
      case PoolAction.Message a -> volumes.message(a.text());
    }
    return 0;
  }

  /// Resizes a volume; it shrinks only while it has no clients.
  ///
  /// @throws StorageException.Busy also if it no longer has the size of `volume`: what was meant to
  ///   grow it must never shrink it
  public void resize(Volume volume, long sizeBytes) throws IOException {
    if (sizeBytes < volume.sizeBytes()) {
      serving.undisturbed(volume, () -> volumes.resize(volume.id(), volume.sizeBytes(), sizeBytes));
    } else {
      volumes.resize(volume.id(), volume.sizeBytes(), sizeBytes);
    }
  }

  /// Sets the name and all tags in one write. A volume goes to the trash only while it has no
  /// clients.
  public void relabel(Volume volume, String name, Set<String> tags) throws IOException {
    if (OwnTags.isInTrash(tags) && !OwnTags.isInTrash(volume.tags())) {
      serving.undisturbed(volume, () -> volumes.relabel(volume.id(), name, tags));
    } else {
      volumes.relabel(volume.id(), name, tags);
    }
  }

  /// Gives a volume without clients the snapshot's content. What it held is lost.
  public void rollBack(Volume volume, Volume snapshot, Progress progress) throws IOException {
    if (!progress.update(0, 1)) {
      throw new InterruptedIOException("rolling back was stopped before anything had changed");
    }
    serving.undisturbed(volume, () -> volumes.rollback(volume.id(), snapshot.id()));
    volumes.giveBack(progress);
    progress.update(1, 1);
  }

  /// Unmaps whole blocks of zeroes. Returns the bytes unmapped.
  public long trim(Volume volume, Progress progress) throws IOException {
    return volumes.trimZeroes(volume.id(), progress);
  }

  /// Deletes a volume that has no clients. Holds are checked here too, since an undo has no guards.
  public void delete(Volume volume, Progress progress) throws IOException {
    try {
      OwnTags.checkNotHeld(volume.name(), volumes.get(volume.id()).tags());
    } catch (StorageFailure.Refused e) {
      throw new StorageException.Busy(String.valueOf(e.getMessage()));
    }
    serving.undisturbed(
        volume,
        () -> {
          volumes.delete(volume.id(), progress);
          return volume;
        });
  }

  @Override
  public void close() throws IOException {
    volumes.close();
  }
}
