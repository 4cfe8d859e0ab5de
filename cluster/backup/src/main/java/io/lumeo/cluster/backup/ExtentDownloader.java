package io.lumeo.cluster.backup;

import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.common.Sha256;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.security.DigestOutputStream;
import java.time.Duration;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Downloads a frozen extent from one datanode into a backup file.
record ExtentDownloader(
    ClusterAdminClient admin, String address, ExtentMetadata extent, KeepAlive keepAlive) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// Called before each block: on a slow link, one extent can take longer than the masters' backup
  /// timeout.
  interface KeepAlive {
    void renew() throws IOException;
  }

  /// An extent whose file is written.
  record DownloadResult(BackupExtent extent, String sha256, long sizeBytes) {}

  /// Writes only the difference from `parent` if the datanode also holds that.
  ///
  /// @throws ClusterException if the download fails; no file is left behind
  DownloadResult downloadTo(
      RepositoryBackupStore.PendingBackup backup, @Nullable BackupExtent parent)
      throws IOException {
    long pid = extent.pid();
    var mapped =
        call(new DatanodeRequest.GetAllocation(pid, extent.generation(), DatanodeRequest.CLOSED))
            .toBitSet();
    var label =
        call(new DatanodeRequest.InspectReplicas(List.of(pid))).replicas().getFirst().label();
    var differing = parent == null ? null : differenceTo(parent);
    var saved =
        new BackupExtent(
            pid,
            extent.generation(),
            parent == null || differing == null ? 0 : parent.pid(),
            label);
    var blocks = differing == null ? mapped : differing;
    var digest = Sha256.newDigest();
    backup.write(saved.file(), out -> write(new DigestOutputStream(out, digest), blocks, mapped));
    long sizeBytes =
        blocks.stream()
            .mapToLong(block ->
                2 * Integer.BYTES + (mapped.get(block) ? ExtentGeometry.STANDARD.blockBytes() : 0))
            .sum();
    return new DownloadResult(saved, HexFormat.of().formatHex(digest.digest()), sizeBytes);
  }

  private @Nullable BitSet differenceTo(BackupExtent parent) throws IOException {
    try {
      return call(new DatanodeRequest.DiffExtents(
              extent.pid(), extent.generation(), parent.pid(), parent.generation()))
          .toBitSet();
    } catch (ClusterException e) {
      if (e.code() != ClusterException.Code.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  private void write(OutputStream file, BitSet blocks, BitSet mapped) throws IOException {
    var out = new DataOutputStream(file);
    var buffer = new byte[ExtentGeometry.STANDARD.blockBytes()];
    for (int block : blocks.stream().toArray()) {
      keepAlive.renew();
      int lengthBytes = 0;
      if (mapped.get(block)) {
        fetch(block, buffer);
        lengthBytes = buffer.length;
      }
      out.writeInt(block);
      out.writeInt(lengthBytes);
      out.write(buffer, 0, lengthBytes);
    }
  }

  private void fetch(int block, byte[] target) throws IOException {
    var bytes =
        call(new DatanodeRequest.FetchBlock(extent.pid(), extent.generation(), block, null))
            .bytes();
    if (bytes.byteSize() != target.length) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "%s returned %d bytes instead of %d for block %d of extent %d"
              .formatted(address, bytes.byteSize(), target.length, block, extent.pid()));
    }
    bytes.moveTo(MemorySegment.ofArray(target));
  }

  private <R extends Record> R call(DatanodeRequest<R> request) throws IOException {
    return admin.call(address, request, TIMEOUT);
  }
}
