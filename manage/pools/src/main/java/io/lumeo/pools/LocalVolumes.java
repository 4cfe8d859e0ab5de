package io.lumeo.pools;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.DeviceUsage;
import io.lumeo.thin.PoolFiles;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolStatus;
import io.lumeo.thin.Progress;
import io.lumeo.thin.Volume;
import io.lumeo.thin.Volumes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A pool that is open in this process.
public final class LocalVolumes implements VolumeService {
  /// More than any screen shows; each costs a metadata block read.
  private static final int MOST_PARTS = 4096;

  private final Volumes volumes;
  private final Serving serving;
  private final boolean isLent;

  /// Takes over the pool: closing this closes it.
  public LocalVolumes(Volumes volumes, Serving serving) {
    this(volumes, serving, false);
  }

  private LocalVolumes(Volumes volumes, Serving serving, boolean isLent) {
    this.volumes = volumes;
    this.serving = serving;
    this.isLent = isLent;
  }

  /// Opens an unserved pool. On a read-only file system, such as a backup, it can still be read.
  public static LocalVolumes open(PoolFiles files) throws IOException {
    return new LocalVolumes(openAsFarAsPossible(files), Serving.NOBODY);
  }

  private static Volumes openAsFarAsPossible(PoolFiles files) throws IOException {
    try {
      return Volumes.open(files, null);
    } catch (StorageException.ReadOnly _) {
      return Volumes.openReadOnly(files);
    }
  }

  /// A view of this pool whose close leaves it open.
  public LocalVolumes lend() {
    return new LocalVolumes(volumes, serving, true);
  }

  @Override
  public Health health() {
    var mode = volumes.mode();
    return new Health(mode == PoolMode.WRITE && !volumes.needsCheck(), mode);
  }

  @Override
  public PoolView pool() throws IOException {
    var capacity = volumes.capacity();
    var status = capacity.status();
    var options = volumes.options();
    var extension = options.autoExtension();
    var files = volumes.files();
    return new PoolView(
        poolName(files.metadata().getFileName().toString()),
        place(files.metadata()),
        place(files.data()),
        status.mode(),
        status.needsCheck(),
        new BigInteger(Long.toUnsignedString(status.transactionId())),
        status.dataBlockBytes(),
        status.dataTotalBytes(),
        status.dataUsedBytes(),
        status.dataFreeBytes(),
        status.metadataTotalBytes(),
        status.metadataUsedBytes(),
        options.lowWaterBlocks() * status.dataBlockBytes(),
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
        sequence(status),
        volumes.uuid().toString());
  }

  /// Monotonic counters; every change of the pool raises one. Not the transaction id, which its
  /// owner may set back.
  private long sequence(PoolStatus status) {
    return volumes.changeCount()
        + status.snapshotTime()
        + status.dataTotalBlocks()
        + status.metadataTotalBlocks();
  }

  @Override
  public StatusView status() throws IOException {
    return new StatusView(
        "0 %d thin-pool %s"
            .formatted(volumes.status().dataTotalBytes() / 512, volumes.statusLine()));
  }

  @Override
  public AllocationView allocation(int parts) throws IOException {
    if (parts < 1 || parts > MOST_PARTS) {
      throw new StorageException.InvalidArgument(
          "a map of %d parts is not possible; ask for 1 to %d".formatted(parts, MOST_PARTS));
    }
    var status = volumes.status();
    long blocks = Math.ceilDiv(status.dataTotalBlocks(), parts);
    return new AllocationView(
        blocks * status.dataBlockBytes(),
        volumes.usedBytes(parts).stream().map(AllocationPart::new).toList());
  }

  private static String poolName(String metadataFile) {
    return metadataFile.endsWith(".meta")
        ? metadataFile.substring(0, metadataFile.length() - ".meta".length())
        : metadataFile;
  }

  /// The reader is in another folder. A device keeps its name, which may be a link.
  private static String place(Path file) throws IOException {
    var folder = requireNonNull(file.toAbsolutePath().getParent());
    return folder.toRealPath().resolve(file.getFileName()).toString();
  }

  /// Validates the options first, since growth cannot be undone, and sets them last, so that none
  /// refers to space that is not there.
  @Override
  public PoolView changePool(PoolChange change) throws IOException {
    var status = volumes.status();
    var dataBytes = change.dataSizeBytes();
    change.requirePossibleFor(dataBytes == null ? status.dataTotalBytes() : dataBytes);
    var options = change.applyTo(volumes.keptOptions(), status.dataBlockBytes());
    if (change.metadataSizeBytes() != null) {
      volumes.extendMetadata(change.metadataSizeBytes());
    }
    if (change.dataSizeBytes() != null) {
      volumes.extendData(change.dataSizeBytes());
    }
    if (change.changesOptions()) {
      volumes.setOptions(options);
    }
    return pool();
  }

  @Override
  public void message(String message) throws IOException {
    volumes.message(message);
  }

  @Override
  public List<VolumeView> list() throws IOException {
    var details = volumes.details();
    var blockBytes = blockBytes();
    return volumes.list().stream()
        .map(volume -> view(volume, details.get(volume.name()), blockBytes, null))
        .sorted(Comparator.comparing(VolumeView::name))
        .toList();
  }

  @Override
  public VolumeView get(String name) throws IOException {
    return current(volumes.get(name));
  }

  @Override
  public VolumeView show(String name, Progress progress) throws IOException {
    var volume = volumes.get(name);
    var usage = volumes.usage(name, progress);
    return view(volume, volumes.details(volume).orElse(null), blockBytes(), usage);
  }

  @Override
  public VolumeView create(VolumeRequest request) throws IOException {
    var tags = new TreeSet<>(request.tags());
    var origin = request.origin();
    if (origin == null) {
      long sizeBytes = requireNonNull(request.sizeBytes());
      return current(
          volumes.createVolume(
              request.name(), sizeBytes, tags, request.quotaBytes(), request.externalOrigin()));
    }
    return current(volumes.createClone(request.name(), origin, tags, request.quotaBytes()));
  }

  @Override
  public List<VolumeView> snapshot(List<SnapshotRequest> requests) throws IOException {
    var made =
        volumes.createSnapshots(
            requests.stream()
                .map(request ->
                    new Volumes.SnapshotRequest(
                        request.name(), request.origin(), new TreeSet<>(request.tags())))
                .toList());
    var views = new ArrayList<VolumeView>();
    for (var volume : made) {
      views.add(current(volume));
    }
    return views;
  }

  /// Resize after all that may be refused, since a shrink loses data. Rename last, so that each
  /// step can be retried under the old name.
  @Override
  public VolumeView change(String name, VolumeChange change) throws IOException {
    var volume = volumes.get(name);
    long seen = change.fromBytes() == null ? volume.sizeBytes() : change.fromBytes();
    if (seen != volume.sizeBytes()) {
      throw new StorageException.Busy(
          "'%s' has %s by now and not %s, as another has changed its size; look at it and decide again"
              .formatted(name, Words.bytes(volume.sizeBytes()), Words.bytes(seen)));
    }
    if (change.isRelabel()) {
      return current(relabel(volume, requireNonNull(change.name()), tags(volume, change)));
    }
    if (change.name() != null && !change.name().equals(name)) {
      volumes.checkFree(change.name());
    }
    if (change.tags() != null) {
      volume = volumes.setTags(name, tags(volume, change));
    }
    if (change.quotaBytes() != null) {
      volume = volumes.setQuota(name, change.quotaBytes() == 0 ? null : change.quotaBytes());
    }
    if (change.sizeBytes() != null) {
      volume = resize(volume, seen, change.sizeBytes());
    }
    if (change.frozen() != null && change.frozen() != volume.isSnapshot()) {
      volume = freeze(volume);
    }
    if (change.name() != null && !change.name().equals(name)) {
      volume = volumes.rename(name, change.name());
    }
    return current(volume);
  }

  /// A volume goes to the trash only while it has no clients.
  private Volume relabel(Volume volume, String name, SortedSet<String> tags) throws IOException {
    return OwnTags.isInTrash(tags) && !OwnTags.isInTrash(volume.tags())
        ? serving.undisturbed(volume, () -> volumes.relabel(volume.id(), name, tags))
        : volumes.relabel(volume.id(), name, tags);
  }

  /// The caller does not know Lumeo's own tags, so they are kept.
  private static SortedSet<String> tags(Volume volume, VolumeChange change)
      throws StorageException.InvalidArgument {
    var tags = new TreeSet<>(requireNonNull(change.tags()));
    if (Boolean.TRUE.equals(change.ownTags())) {
      return tags;
    }
    for (var tag : tags) {
      if (OwnTags.isRecord(tag) && !volume.tags().contains(tag)) {
        throw new StorageException.InvalidArgument(
            "the tag %s is one of Lumeo's own records; choose another that does not begin with lumeo."
                .formatted(tag));
      }
    }
    volume.tags().stream().filter(OwnTags::isRecord).forEach(tags::add);
    return tags;
  }

  private Volume resize(Volume volume, long fromBytes, long sizeBytes) throws IOException {
    return sizeBytes < fromBytes
        ? serving.undisturbed(volume, () -> volumes.resize(volume.id(), fromBytes, sizeBytes))
        : volumes.resize(volume.id(), fromBytes, sizeBytes);
  }

  private Volume freeze(Volume volume) throws IOException {
    if (volume.isSnapshot()) {
      throw new StorageException.InvalidArgument(
          "'%s' is a snapshot and stays one; clone it and write to the clone"
              .formatted(volume.name()));
    }
    return serving.undisturbed(volume, () -> volumes.freeze(volume.id()));
  }

  @Override
  public VolumeView rollback(String volume, String snapshot, Progress progress) throws IOException {
    var target = volumes.get(volume);
    var source = volumes.get(snapshot);
    new Lineage(this).requireRelated(current(target), current(source));
    if (!progress.update(0, 1)) {
      throw new InterruptedIOException("rolling back was stopped before anything had changed");
    }
    var after = serving.undisturbed(target, () -> volumes.rollback(target.id(), source.id()));
    volumes.giveBack(progress);
    progress.update(1, 1);
    return current(after);
  }

  @Override
  public TrimView trim(String name, Progress progress) throws IOException {
    return new TrimView(name, volumes.trimZeroes(name, progress));
  }

  @Override
  public void delete(String name, Progress progress) throws IOException {
    var volume = volumes.get(name);
    checkNotHeld(name, volume.tags());
    serving.undisturbed(
        volume,
        () -> {
          volumes.delete(volume.id(), progress);
          return name;
        });
  }

  @Override
  public List<ChangedExtent> changes(String snapshot, @Nullable String since, long begin, int limit)
      throws IOException {
    var changes = new ArrayList<ChangedExtent>();
    volumes.changes(
        snapshot,
        since,
        begin,
        (offset, lengthBytes, state) -> {
          var kind =
              state == ExtentState.HOLE ? ChangedExtent.Kind.EMPTIED : ChangedExtent.Kind.WRITTEN;
          changes.add(new ChangedExtent(offset, lengthBytes, kind));
          return changes.size() < limit;
        });
    return changes;
  }

  @Override
  public BlockDevice open(String name) throws IOException {
    return volumes.open(name);
  }

  /// Refuses to delete what is held, on every path.
  ///
  /// @throws StorageException.Busy naming who holds it
  public static void checkNotHeld(String name, Collection<String> tags) throws StorageException {
    try {
      OwnTags.checkNotHeld("'" + name + "'", tags);
    } catch (StorageFailure.Refused e) {
      throw new StorageException.Busy(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public List<ExportView> exports() throws IOException {
    return serving.exports();
  }

  @Override
  public void close() throws IOException {
    if (!isLent) {
      volumes.close();
    }
  }

  private VolumeView current(Volume volume) throws IOException {
    return view(volume, volumes.details(volume).orElse(null), blockBytes(), null);
  }

  /// Fetched once for all that are shown, since it locks the pool briefly.
  private long blockBytes() {
    return volumes.status().dataBlockBytes();
  }

  /// @param details null for a volume that was deleted a moment ago
  private VolumeView view(
      Volume volume,
      @Nullable DeviceDetails details,
      long blockBytes,
      @Nullable DeviceUsage usage) {
    return new VolumeView(
        volume.name(),
        volume.kind(),
        volume.id().value(),
        volume.sizeBytes(),
        details == null ? 0 : details.mappedBlocks() * blockBytes,
        usage == null ? null : usage.exclusiveBytes(),
        usage == null ? null : usage.sharedBytes(),
        volume.origin(),
        volume.createdAt(),
        List.copyOf(volume.tags()),
        volume.quotaBytes(),
        volume.externalOrigin(),
        details == null ? 0 : details.snapshotTime(),
        volumes.uuid(volume).toString());
  }
}
