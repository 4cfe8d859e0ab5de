package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.EtagCalculator;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.StopSignal;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;

/// Transfers files between this machine and a cluster. Until it is closed, Ctrl-C interrupts the
/// creating thread so that it can clean up. Thread-safe if its monitor is.
final class FileTransfer implements AutoCloseable {
  static final long MIN_PART_BYTES = 16 << 20;

  private final VersionedFileStore files;
  private final ProgressMonitor bar;
  private final Thread watcher;

  FileTransfer(VersionedFileStore files, ProgressMonitor bar, StopSignal stop) {
    this.files = files;
    this.bar = bar;
    var worker = Thread.currentThread();
    stop.arm();
    watcher =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              stop.await();
              if (stop.isRequested()) {
                worker.interrupt();
              }
            });
  }

  FileVersion upload(
      Path source, String path, Map<String, String> metadata, FilePrecondition precondition)
      throws IOException {
    try (var local = new UploadSource(source)) {
      return files.put(
          path, local.next(Long.MAX_VALUE), local.before.size(), metadata, precondition);
    }
  }

  /// Resumes the last upload with this path and metadata. An uploaded part is kept only if its MD5
  /// matches the local data.
  FileVersion uploadInParts(
      Path source, String path, Map<String, String> metadata, FilePrecondition precondition)
      throws IOException {
    try (var local = new UploadSource(source)) {
      if (!local.before.isRegularFile()) {
        throw new StorageException.InvalidArgument(
            source + " is not a regular file; upload it without --resumable");
      }
      long upload = resume(path, metadata);
      var stored = new HashMap<Integer, MultipartUpload.Part>();
      files.parts(upload).forEach(part -> stored.put(part.number(), part));
      long sizeBytes = local.before.size();
      long partBytes = partBytes(sizeBytes);
      var parts = new ArrayList<MultipartUpload.Part>();
      for (long at = 0; at < sizeBytes; at += partBytes) {
        var part = stored.get(parts.size() + 1);
        if (part == null || !part.etag().equals(EtagCalculator.of(local.next(partBytes)))) {
          local.seek(at);
          part = files.putPart(upload, parts.size() + 1, local.next(partBytes), () -> "");
        }
        parts.add(part);
      }
      return files.completeUpload(upload, parts, Map.of(), precondition);
    }
  }

  /// Whether a local file has the size and the ETag of a version. One that another client has
  /// uploaded in parts of another size counts as different.
  boolean hasContentOf(Path source, FileVersion file) throws IOException {
    try (var local = new UploadSource(source)) {
      if (local.before.size() != file.sizeBytes()) {
        return false;
      }
      if (!EtagCalculator.isMultipart(file.etag())) {
        return EtagCalculator.of(local.next(Long.MAX_VALUE)).equals(file.etag());
      }
      long partBytes = partBytes(file.sizeBytes());
      var etags = new ArrayList<String>();
      for (long at = 0; at < file.sizeBytes(); at += partBytes) {
        etags.add(EtagCalculator.of(local.next(partBytes)));
      }
      return EtagCalculator.multipart(etags).equals(file.etag());
    }
  }

  void download(FileVersion file, Path target) throws IOException {
    try {
      DurableFiles.export(target, out -> copy(file, out));
    } catch (ClosedByInterruptException _) {
      throw new InterruptedIOException();
    }
  }

  @Override
  public void close() {
    watcher.interrupt();
  }

  private static long partBytes(long sizeBytes) {
    return Math.ceilDiv(sizeBytes, MIN_PART_BYTES * MultipartUpload.MAX_PARTS) * MIN_PART_BYTES;
  }

  private long resume(String path, Map<String, String> metadata) throws IOException {
    for (var upload : files.uploads(path, "", 0, Integer.MAX_VALUE).reversed()) {
      if (upload.path().equals(path) && upload.metadata().equals(metadata)) {
        return upload.id();
      }
    }
    return files.beginUpload(path, metadata).id();
  }

  private void copy(FileVersion file, OutputStream out) throws IOException {
    var buffer = new byte[1 << 20];
    try (var in = files.read(file, 0, file.sizeBytes())) {
      long done = 0;
      for (int count; (count = in.read(buffer)) >= 0; ) {
        out.write(buffer, 0, count);
        done += count;
        bar.report(file.path(), done, file.sizeBytes());
      }
    }
  }

  /// A local file, which must not change while it is read.
  private final class UploadSource implements Closeable {
    final BasicFileAttributes before;
    private final Path path;
    private final FileChannel channel;
    private long position;

    UploadSource(Path path) throws IOException {
      this.path = path;
      before = Files.readAttributes(path, BasicFileAttributes.class);
      channel = FileChannel.open(path);
    }

    void seek(long to) throws IOException {
      channel.position(to);
      position = to;
    }

    /// Returns a stream of the next bytes, up to the given limit.
    InputStream next(long maxBytes) {
      long start = position;
      return new InputStream() {
        @Override
        public int read() throws IOException {
          var one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          long left = maxBytes - (position - start);
          int count = left == 0 ? -1 : fill(target, offset, (int) Math.min(length, left));
          if (count < 0) {
            requireUnchanged();
          }
          return count;
        }
      };
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }

    private int fill(byte[] target, int offset, int length) throws IOException {
      try {
        int count = channel.read(ByteBuffer.wrap(target, offset, length));
        position += Math.max(count, 0);
        bar.report(path.toString(), position, before.size());
        return count;
      } catch (ClosedByInterruptException _) {
        throw new InterruptedIOException();
      }
    }

    private void requireUnchanged() throws IOException {
      if (before.isRegularFile()
          && (Files.size(path) != before.size()
              || !Files.getLastModifiedTime(path).equals(before.lastModifiedTime()))) {
        throw new StorageException.Busy(
            path + " changed during the upload; retry when it is not being written");
      }
    }
  }
}
