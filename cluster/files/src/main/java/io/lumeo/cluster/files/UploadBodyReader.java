package io.lumeo.cluster.files;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Cuts the body of an upload into spans. MD5 is an upload's slowest stage, so another thread
/// hashes each chunk while the next is received. That thread lags by at most two spans. Not
/// thread-safe.
final class UploadBodyReader {
  /// A buffer for a body of unknown size begins with a 128th of a span, and grows in two steps.
  private static final int GROWTH = 16;

  private static final int FIRST_BUFFER_DIVISOR = 128;

  /// A stream reads only into arrays. This much stays in the CPU's cache on its way to a payload.
  private static final int TRANSFER_BYTES = 64 << 10;

  private final InputStream body;
  private final long expectedBytes;
  private final ExtentGeometry geometry;
  private final Executor hashers;
  private final MessageDigest digest = EtagCalculator.digest();

  /// Completes when [#digest] has all bytes before [#submittedBytes].
  private CompletableFuture<?> hashed = completedFuture(Ack.OK);

  private byte @Nullable [] md5;

  private byte[] transfer = new byte[0];

  /// The current span.
  private Payload buffer = Payload.EMPTY;

  private int filledBytes;
  private int submittedBytes;

  /// The size of the earlier spans.
  private long sizeBytes;

  /// The first byte of the next span, or -1.
  private int lookahead = -1;

  /// @param expectedBytes 0 if unknown; a wrong value costs only copies or memory
  UploadBodyReader(
      InputStream body, long expectedBytes, ExtentGeometry geometry, Executor hashers) {
    this.body = body;
    this.expectedBytes = expectedBytes;
    this.geometry = geometry;
    this.hashers = hashers;
  }

  /// Reads the next span, which is empty only if the body is. It reads one byte ahead, so that the
  /// last span is known as such and its header can hold the file name. The caller owns its bytes.
  FileSpanData next() throws IOException {
    if (sizeBytes == 0 && body instanceof Md5VerifyingBody verifying) {
      verifying.useMd5(this::md5);
    }
    var earlierSpans = hashed;
    buffer = Payload.allocate(firstCapacity(), 0);
    filledBytes = 0;
    submittedBytes = 0;
    do {
      if (lookahead >= 0) {
        append((byte) lookahead);
      }
      lookahead = fill() ? body.read() : -1;
    } while (hasNext() && filledBytes < FileSpan.maxBytes(geometry));
    sizeBytes += filledBytes;
    var span = FileSpanData.of(buffer.slice(0, filledBytes), geometry);
    var _ = ClusterFutures.await(earlierSpans);
    if (!hasNext()) {
      var _ = md5(); // while the buffer is still ours
    }
    return span;
  }

  /// Whether another span follows the one that [#next] has returned.
  boolean hasNext() {
    return lookahead >= 0;
  }

  /// The size of the spans that were returned.
  long sizeBytes() {
    return sizeBytes;
  }

  /// Returns the ETag. Call this after the last span.
  String etag() {
    return HexFormat.of().formatHex(md5());
  }

  private int firstCapacity() {
    int spanBytes = FileSpan.maxBytes(geometry);
    if (expectedBytes > sizeBytes) {
      return (int) Math.min(spanBytes, expectedBytes - sizeBytes);
    }
    return sizeBytes > 0 ? spanBytes : Math.ceilDiv(spanBytes, FIRST_BUFFER_DIVISOR);
  }

  private void append(byte next) {
    if (filledBytes == buffer.byteSize()) {
      var larger = Payload.allocate(Math.min(FileSpan.maxBytes(geometry), GROWTH * filledBytes), 0);
      buffer.moveTo(larger.segment());
      buffer = larger;
    }
    buffer.segment().set(JAVA_BYTE, filledBytes++, next);
  }

  /// Fills the buffer, and returns false if the body has ended first.
  private boolean fill() throws IOException {
    int chunkBytes = FileSpan.chunkBytes(geometry);
    while (true) {
      if (filledBytes - submittedBytes == chunkBytes) {
        submit();
      }
      int end = (int) Math.min(buffer.byteSize(), submittedBytes + chunkBytes);
      int wanted = Math.min(TRANSFER_BYTES, end - filledBytes);
      if (wanted == 0) {
        return true;
      }
      if (transfer.length < wanted) {
        transfer = new byte[wanted];
      }
      int count = body.read(transfer, 0, wanted);
      if (count < 0) {
        return false;
      }
      MemorySegment.copy(transfer, 0, buffer.segment(), JAVA_BYTE, filledBytes, count);
      filledBytes += count;
    }
  }

  private void submit() {
    var chunk = takeUnhashed();
    hashed = hashed.thenRunAsync(() -> hash(chunk), hashers);
  }

  private Payload takeUnhashed() {
    var bytes = buffer.slice(submittedBytes, filledBytes - submittedBytes).retain();
    submittedBytes = filledBytes;
    return bytes;
  }

  private void hash(Payload bytes) {
    digest.update(bytes.segment().asByteBuffer());
    bytes.release();
  }

  /// Hashes the last, partial chunk here, so that a small file needs no other thread.
  private byte[] md5() {
    if (md5 == null) {
      var _ = hashed.join();
      hash(takeUnhashed());
      md5 = digest.digest();
    }
    return md5.clone();
  }
}
