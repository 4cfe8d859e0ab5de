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
import java.lang.foreign.ValueLayout;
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
    for (int block : blocks.stream().toArray()) {
      keepAlive.renew();
      var bytes = mapped.get(block) ? fetch(block) : new byte[0];
      out.writeInt(block);
      out.writeInt(bytes.length);
      out.write(bytes);
    }
  }

  private byte[] fetch(int block) throws IOException {
    return call(new DatanodeRequest.FetchBlock(extent.pid(), extent.generation(), block, null))
        .bytes()
        .toArray(ValueLayout.JAVA_BYTE);
  }

  private <R extends Record> R call(DatanodeRequest<R> request) throws IOException {
    return admin.call(address, request, TIMEOUT);
  }
}
