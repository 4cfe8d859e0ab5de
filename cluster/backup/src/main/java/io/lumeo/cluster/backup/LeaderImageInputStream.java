package io.lumeo.cluster.backup;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.common.ProgressMonitor;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.ValueLayout;
import java.time.Duration;

/// Downloads the image of a [ClusterAdminRequest.Backup] as it is read.
final class LeaderImageInputStream extends ChunkSequenceInputStream {
  /// Long enough for all volumes to be drained.
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  private final ClusterAdminClient admin;
  private final String id;
  private final boolean freeze;
  private final ProgressMonitor progress;
  private long offset;
  private boolean isAtEnd;

  LeaderImageInputStream(
      ClusterAdminClient admin, String id, boolean freeze, ProgressMonitor progress) {
    this.admin = admin;
    this.id = id;
    this.freeze = freeze;
    this.progress = progress;
  }

  @Override
  byte[] nextChunk() throws IOException {
    if (isAtEnd) {
      return new byte[0];
    }
    if (progress.isCancelled()) {
      throw new InterruptedIOException();
    }
    var request = new ClusterAdminRequest.Backup(id, freeze, offset);
    var part = admin.call(request, REQUEST_TIMEOUT, REQUEST_TIMEOUT.multipliedBy(2));
    offset += part.bytes().byteSize();
    isAtEnd = offset >= part.totalBytes();
    return part.bytes().toArray(ValueLayout.JAVA_BYTE);
  }
}
