package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.thin.PoolClock;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// An external origin that returns the content of its [OriginFingerprint], or an error.
///
/// Every read of a file compares its change stamp. Only after that has changed is the whole content
/// hashed again, so a `touch` or an identical copy costs time but is no error. Every read of a
/// block device is verified against [OriginChecksums]. Thread-safe.
final class ExternalOriginDevice implements BlockDevice {
  private static final int CHUNK_BYTES = OriginChecksums.MAX_BLOCK_BYTES;

  private final FileDevice file;
  private final OriginFingerprint fingerprint;

  /// Null for a file.
  private final @Nullable OriginChecksums checksums;

  /// The content that was last hashed.
  private volatile OriginFingerprint current;

  private volatile boolean hasMismatch;

  private ExternalOriginDevice(
      FileDevice file, OriginFingerprint found, @Nullable OriginChecksums checksums) {
    this.file = file;
    this.current = found;
    this.checksums = checksums;
    this.fingerprint = checksums == null ? found : new OriginFingerprint(found.digest(), null);
  }

  /// Opens an origin, and reads all of it unless it has the stamp of a known fingerprint.
  ///
  /// @param digest the required content, or null to accept any
  /// @param progress called after each chunk
  /// @throws StorageException.Damaged if it has other content
  static ExternalOriginDevice open(
      Path path, @Nullable String digest, Collection<OriginFingerprint> known, Runnable progress)
      throws IOException {
    var file = FileDevice.open(path, FileDevice.AccessMode.READ_ONLY);
    try {
      var checksums = Files.isRegularFile(path) ? null : new OriginChecksums(file.sizeBytes());
      var stamp = stampOf(file);
      var same = known.stream().filter(it -> checksums == null && hasStamp(it, stamp)).findAny();
      var found = same.isPresent() ? same.get() : hash(file, checksums, progress);
      if (digest != null && !digest.equals(found.digest())) {
        throw changedError(path);
      }
      return new ExternalOriginDevice(file, found, checksums);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  private static Optional<String> stampOf(FileDevice file) throws IOException {
    return file.changeStamp(PoolClock.system().now()); // files do not have a simulated time
  }

  private static boolean hasStamp(OriginFingerprint fingerprint, Optional<String> stamp) {
    return stamp.isPresent() && stamp.get().equals(fingerprint.stamp());
  }

  private static OriginFingerprint hash(
      FileDevice file, @Nullable OriginChecksums checksums, Runnable progress) throws IOException {
    var stamp = stampOf(file);
    var digest = sha256();
    long size = file.sizeBytes();
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(CHUNK_BYTES);
      var zeroes = arena.allocate(CHUNK_BYTES);
      for (long offset = 0; offset < size; offset += CHUNK_BYTES) {
        var chunk = buffer.asSlice(0, Math.min(CHUNK_BYTES, size - offset));
        if (checksums != null || !file.isHole(offset, chunk.byteSize())) {
          file.read(offset, chunk);
          if (checksums != null) {
            checksums.record(offset, chunk);
          }
          if (chunk.mismatch(zeroes.asSlice(0, chunk.byteSize())) >= 0) {
            digest.update(ByteBuffer.allocate(Long.BYTES).putLong(offset).flip());
            digest.update(chunk.asByteBuffer());
          }
        }
        progress.run();
      }
    }
    if (stamp.isPresent() && !stamp.equals(stampOf(file))) {
      throw new StorageException.Busy(
          "external origin %s is being modified; stop the program that writes it"
              .formatted(VolumeValidator.printable(file.path().toString())));
    }
    digest.update(ByteBuffer.allocate(Long.BYTES).putLong(size).flip());
    return new OriginFingerprint(HexFormat.of().formatHex(digest.digest()), stamp.orElse(null));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }

  private static StorageException changedError(Path path) {
    return new StorageException.Damaged(
        ("external origin %s has changed since the volume was created from it; put the"
                + " original content back at that path")
            .formatted(VolumeValidator.printable(path.toString())));
  }

  /// Returns the fingerprint at the time of the open.
  OriginFingerprint fingerprint() {
    return fingerprint;
  }

  /// Returns whether a read has found other content.
  boolean hasChanged() {
    return hasMismatch || !current.digest().equals(fingerprint.digest());
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    if (checksums == null) {
      readFile(offset, target);
    } else if (!checksums.read(file, offset, target)) {
      hasMismatch = true;
      throw changedError(file.path());
    }
  }

  /// Reads the range, and then checks that no write has preceded or overlapped the read.
  private void readFile(long offset, MemorySegment target) throws IOException {
    var before = current;
    file.read(offset, target);
    if (!hasStamp(before, stampOf(file))) {
      rehash();
      file.read(offset, target);
      rehash();
    } else if (!before.digest().equals(fingerprint.digest())) {
      throw changedError(file.path());
    }
  }

  private synchronized void rehash() throws IOException {
    if (!hasStamp(current, stampOf(file))) {
      current = hash(file, null, () -> {});
    }
    if (hasChanged()) {
      throw changedError(file.path());
    }
  }

  @Override
  public long sizeBytes() {
    return file.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return true;
  }

  /// Reports the ranges of the file. A hole is as wrong as data if the content has changed.
  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    if (checksums == null) {
      rehash();
    }
    file.extents(offset, lengthBytes, visitor);
  }

  // The file is open for reading only, so it refuses these.

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    file.write(offset, source);
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    file.discard(offset, lengthBytes);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    file.writeZeroes(offset, lengthBytes, mode);
  }

  /// Does nothing, because an origin is never written.
  @Override
  public void flush() {}

  @Override
  public void close() throws IOException {
    file.close();
  }
}
