package io.lumeo.cluster.backup;

import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.storage.Sha256;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.time.Duration;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads a frozen extent from one datanode into a file of a backup.
record ExtentDownload(AdminClient admin, String address, Extent extent) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// An extent whose file is written and durable.
  record Written(SavedExtent extent, String sha256, long sizeBytes) {}

  /// Writes only what differs from `parent`, if the datanode has that too.
  ///
  /// @throws ClusterException if the datanode cannot give all of it; no file is left then
  Written into(Path backup, @Nullable SavedExtent parent) throws IOException {
    long pid = extent.pid();
    var mapped =
        ask(new DatanodeRequest.Allocation(pid, extent.generation(), DatanodeRequest.CLOSED))
            .toBitSet();
    var label = ask(new DatanodeRequest.Inspect(List.of(pid))).replicas().getFirst().label();
    var differing = parent == null ? null : differenceTo(parent);
    var saved =
        new SavedExtent(
            pid,
            extent.generation(),
            parent == null || differing == null ? 0 : parent.pid(),
            label);
    var file = backup.resolve(saved.file());
    try {
      var sha256 = write(file, differing == null ? mapped : differing, mapped);
      return new Written(saved, sha256, Files.size(file));
    } catch (ClusterException e) {
      Files.delete(file);
      throw e;
    }
  }

  private @Nullable BitSet differenceTo(SavedExtent parent) throws IOException {
    try {
      return ask(new DatanodeRequest.Difference(
              extent.pid(), extent.generation(), parent.pid(), parent.generation()))
          .toBitSet();
    } catch (ClusterException e) {
      if (e.code() != ClusterException.Code.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  private String write(Path file, BitSet blocks, BitSet mapped) throws IOException {
    var digest = Sha256.newDigest();
    try (var channel =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      var out =
          new DataOutputStream(
              new BufferedOutputStream(
                  new DigestOutputStream(Channels.newOutputStream(channel), digest)));
      for (int block : blocks.stream().toArray()) {
        var bytes = mapped.get(block) ? fetch(block) : new byte[0];
        out.writeInt(block);
        out.writeInt(bytes.length);
        out.write(bytes);
      }
      out.flush();
      channel.force(false);
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  private byte[] fetch(int block) throws IOException {
    return ask(new DatanodeRequest.Fetch(extent.pid(), extent.generation(), block, null))
        .bytes()
        .toArray(ValueLayout.JAVA_BYTE);
  }

  private <R extends Record> R ask(DatanodeRequest<R> request) throws IOException {
    return admin.call(address, request, TIMEOUT);
  }
}
