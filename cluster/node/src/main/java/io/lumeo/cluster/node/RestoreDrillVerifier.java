package io.lumeo.cluster.node;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.DataBackupReader;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// Compares the cluster of a [RestoreDrill] with its backup. Each check throws
/// [StorageException.Damaged] at the first difference.
record RestoreDrillVerifier(
    DataBackupReader backup,
    ClusterState saved,
    ClusterAdminClient admin,
    ProgressMonitor progress) {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int PAGE_SIZE = 1000;

  /// The datanode verifies its checksums as it reads, and returns a block only if it differs.
  void compareReplicas(String address) throws IOException {
    var extents = backup.extents();
    int done = 0;
    for (var extent : extents) {
      progress.report("compare the extents", done++, extents.size());
      var request =
          new DatanodeRequest.GetAllocation(
              extent.pid(), extent.generation(), DatanodeRequest.CLOSED);
      var surplus = admin.call(address, request, TIMEOUT).toBitSet();
      backup.readAll(
          extent,
          (block, bytes) -> {
            var fetch =
                new DatanodeRequest.FetchBlock(
                    extent.pid(), extent.generation(), block, Sha256.hex(bytes));
            require(
                admin.call(address, fetch, TIMEOUT).bytes().byteSize() == 0,
                "block %d of extent %d differs from the backup".formatted(block, extent.pid()));
            surplus.clear(block);
          });
      require(surplus.isEmpty(), "extent %d has unexpected data".formatted(extent.pid()));
    }
  }

  /// A segment that an earlier restore holds is still held.
  void checkRestoreReport(MasterRestoreReport report) throws StorageException {
    var differing =
        report.volumes().stream().filter(it -> !FileSegment.isHidden(it.name())).toList();
    require(differing.isEmpty(), "volumes differ from the metadata: " + differing);
    require(report.missingFiles().isEmpty(), "files are missing: " + report.missingFiles());
    require(report.orphans().isEmpty(), "orphan extents: " + report.orphans());
  }

  /// Reads all files, which verifies their upload checksums, and returns their number.
  long verifyFiles() throws IOException {
    long count = 0;
    try (var files = ClusterFileStore.open(admin)) {
      long total = files.totals().files();
      var query = FileListingQuery.of(FileListingQuery.Scope.CURRENT, "", "");
      while (query != null) {
        var page = files.list(query);
        for (var file : page.files()) {
          progress.report("read the files", count++, total);
          try (var in = files.read(file, 0, file.sizeBytes())) {
            in.transferTo(OutputStream.nullOutputStream());
          }
        }
        query = page.next();
      }
    }
    return count;
  }

  /// Verifies all volumes and returns their number.
  int readVolumes(Path socket) throws IOException {
    var volumes =
        saved.volumes(null, Integer.MAX_VALUE).stream()
            .filter(volume -> !FileSegment.isHidden(volume.uuid()))
            .toList();
    int done = 0;
    for (var volume : volumes) {
      progress.report("read the volumes", done++, volumes.size());
      var slots = saved.slots(volume.uuid(), 0, Integer.MAX_VALUE);
      compareTable(volume, slots);
      if (!volume.trashed() && !VolumeInfo.isIncompleteCopy(volume.tags())) {
        try (var device = NbdClient.connect(UnixDomainSocketAddress.of(socket), volume.uuid())) {
          require(
              device.sizeBytes() == volume.sizeBytes(), volume.name() + " has a different size");
          compareFirstExtent(volume, slots, device);
        }
      }
    }
    return volumes.size();
  }

  private void compareTable(VolumeInfo volume, List<ExtentMapEntry> slots) throws IOException {
    for (int first = 0; first < slots.size(); first += PAGE_SIZE) {
      var page =
          admin
              .call(new ClusterAdminRequest.ListExtents(volume.uuid(), first, PAGE_SIZE))
              .extents();
      require(
          pids(page.stream().map(ClusterAdminRequest.ExtentInfo::slot))
              .equals(pids(slots.stream().skip(first).limit(PAGE_SIZE))),
          "the extent table of %s differs from the backup".formatted(volume.name()));
    }
  }

  /// Compares the first written extent, as read by a client.
  private void compareFirstExtent(VolumeInfo volume, List<ExtentMapEntry> slots, BlockDevice device)
      throws IOException {
    var slot = slots.stream().filter(it -> it.generation() > 0).findFirst().orElse(null);
    if (slot == null) {
      return;
    }
    var geometry = saved.geometry();
    backup.readDelta(
        backup.extent(slot.pid()).orElseThrow(),
        (block, bytes) -> {
          long offset =
              slot.index() * geometry.extentBytes() + (long) block * geometry.blockBytes();
          int length = Math.clamp(volume.sizeBytes() - offset, 0, bytes.length);
          if (length > 0) {
            var read = new byte[length];
            device.read(offset, MemorySegment.ofArray(read));
            require(
                Arrays.equals(read, 0, length, bytes, 0, length),
                "volume %s differs from the backup at byte %d".formatted(volume.name(), offset));
          }
        });
  }

  private static List<Long> pids(Stream<ExtentMapEntry> slots) {
    return slots.map(ExtentMapEntry::pid).toList();
  }

  private void require(boolean condition, String message) throws StorageException {
    if (!condition) {
      throw new StorageException.Damaged(
          ("the cluster restored from %s failed verification: %s; take a new backup and"
                  + " repeat the drill")
              .formatted(backup.location(), message));
    }
  }
}
