package io.lumeo.service.client;

import static io.lumeo.service.client.PoolServerClient.SYSTEM;
import static io.lumeo.service.client.PoolServerClient.encode;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.PoolHandle;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The content of a running server's volumes: changed ranges over HTTP, and data over NBD.
record RemotePoolDataAccess(
    StorageSystem system, PoolServerClient server, Supplier<CloneBasedInspector> inspections)
    implements VolumeDataAccess {
  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var since = base == null ? "" : "since=" + encode(base) + "&";
    var path = SYSTEM + "/snapshots/" + encode(snapshot) + "/changes?" + since;
    var all = new ArrayList<ChangedExtent>();
    for (long after = begin; ; after = all.getLast().end()) {
      int wanted = Math.min(PoolServerClient.PAGE_SIZE, limit - all.size());
      var page = server.list(path + "limit=" + wanted + "&after=" + after, ChangedExtent.class);
      all.addAll(page);
      if (page.size() < wanted || all.size() >= limit) {
        return ChangedExtent.delta(all);
      }
    }
  }

  @Override
  public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
      throws StorageException {
    var request = new RemoteDriverMessages.RecordedDigestRequest(ranges);
    var path = volumePath(volume, "digest");
    try {
      return Optional.ofNullable(
          server.post(path, request, RemoteDriverMessages.RecordedDigest.class).digest());
    } catch (StorageException.NotFound _) {
      return Optional.empty(); // the caller then reads the data, and learns what is missing
    }
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return server
        .get(volumePath(snapshot, "unmodified"), RemoteDriverMessages.UnmodifiedExtents.class)
        .extents();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    try {
      var device = writable ? lookUpAndOpen(volume, true) : openForReading(volume);
      return new BlockDeviceRangeChannel(device.name(), device, () -> {}, parts);
    } catch (IOException e) {
      throw StorageException.withContext("open a volume of " + system.name(), e);
    }
  }

  /// Needs no lookup, except for an incomplete copy or to say why it fails.
  private NbdClient openForReading(String volume) throws IOException {
    try {
      return server.open(volume);
    } catch (StorageException.NotFound _) {
      return lookUpAndOpen(volume, false);
    }
  }

  private NbdClient lookUpAndOpen(String volume, boolean writable) throws IOException {
    var found =
        system
            .inventory(InventoryScope.of(volume))
            .volume(volume)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "volume %s does not exist in the pool"
                        .formatted(HumanFormat.sanitize(volume))));
    BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
    return server.open(
        found.isIncompleteCopy()
            ? PoolHandle.INCOMPLETE_EXPORT_PREFIX + found.storedName()
            : found.uuid());
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return inspections.get().inspect(request, progress);
  }

  static String volumePath(String volume, String action) {
    return SYSTEM + "/inventory/" + encode(volume) + "/" + action;
  }
}
