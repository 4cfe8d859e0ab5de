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
/// Every read is verified against [OriginChecksums]. That of a file also compares its change stamp.
/// Only after that has changed is the whole content hashed again, so a `touch` or an identical copy
/// costs time but is no error. Thread-safe.
final class ExternalOriginDevice implements BlockDevice {
  private static final int CHUNK_BYTES = OriginChecksums.MAX_BLOCK_BYTES;

  private final FileDevice file;
  private final OriginFingerprint fingerprint;

  private final boolean isFile;
  private final OriginChecksums checksums;

  /// The content that was last hashed.
  private volatile OriginFingerprint current;

  /// The value of [#current] when a read last failed its checksum.
  private volatile @Nullable OriginFingerprint mismatched;

  private ExternalOriginDevice(
      FileDevice file, boolean isFile, OriginFingerprint found, OriginChecksums checksums) {
    this.file = file;
    this.isFile = isFile;
    this.current = found;
    this.checksums = checksums;
    this.fingerprint = isFile ? found : new OriginFingerprint(found.digest(), null);
  }

  /// Opens an origin, and reads all of it unless it has the stamp of a known fingerprint whose
  /// checksums are stored.
  ///
  /// @param digest the required content, or null to accept any
  /// @param store null if the caller needs only the [#fingerprint], and will not read
  /// @param progress called after each chunk
  /// @throws StorageException.Damaged if it has other content
  static ExternalOriginDevice open(
      Path path,
      @Nullable String digest,
      Collection<OriginFingerprint> known,
      @Nullable OriginChecksumStore store,
      Runnable progress)
      throws IOException {
    var file = FileDevice.open(path, FileDevice.AccessMode.READ_ONLY);
    try {
      boolean isFile = Files.isRegularFile(path);
      var stamp = stampOf(file);
      var same = known.stream().filter(it -> isFile && hasStamp(it, stamp)).findAny();
      var stored =
          same.flatMap(it ->
              store == null
                  ? Optional.of(new OriginChecksums(0))
                  : store.load(it.digest(), file.sizeBytes()));
      var checksums = stored.orElseGet(() -> new OriginChecksums(file.sizeBytes()));
      var found = stored.isPresent() ? same.orElseThrow() : hash(file, isFile, checksums, progress);
      if (digest != null && !digest.equals(found.digest())) {
        throw changedError(path);
      }
      if (isFile && store != null && stored.isEmpty()) {
        store.save(found.digest(), checksums);
      }
      return new ExternalOriginDevice(file, isFile, found, checksums);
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
      FileDevice file, boolean isFile, @Nullable OriginChecksums checksums, Runnable progress)
      throws IOException {
    var stamp = stampOf(file);
    var digest = sha256();
    long size = file.sizeBytes();
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(CHUNK_BYTES);
      var zeroes = arena.allocate(CHUNK_BYTES);
      for (long offset = 0; offset < size; offset += CHUNK_BYTES) {
        var chunk = buffer.asSlice(0, Math.min(CHUNK_BYTES, size - offset));
        // A partial block has another checksum than the blocks of a hole.
        if (!isFile || chunk.byteSize() < CHUNK_BYTES || !file.isHole(offset, CHUNK_BYTES)) {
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

  /// Returns whether a read has found other content. A file that has only rotted has not changed,
  /// and its other ranges stay readable.
  boolean hasChanged() {
    return (!isFile && mismatched != null) || !current.digest().equals(fingerprint.digest());
  }

  /// Returns the fingerprint that the origin seemed to have when a read failed its checksum, or
  /// null if none has.
  @Nullable OriginFingerprint mismatched() {
    return mismatched;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    if (isFile) {
      requireUnchanged();
    }
    var before = current;
    if (!checksums.read(file, offset, target)) {
      mismatched = before;
      throw changedError(file.path());
    }
  }

  private void requireUnchanged() throws IOException {
    if (!hasStamp(current, stampOf(file))) {
      rehash();
    }
    if (hasChanged()) {
      throw changedError(file.path());
    }
  }

  private synchronized void rehash() throws IOException {
    if (!hasStamp(current, stampOf(file))) {
      current = hash(file, true, null, () -> {});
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
    if (isFile) {
      requireUnchanged();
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
