package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/// The SHA-256 of data with zero padding on both sides. A host maps volume ranges as a temporary
/// device, padded so that its tools do not detect the original file system; the host's checksum
/// therefore includes the padding. Not thread-safe.
public final class PaddedDigest {
  /// Leading zeroes: more than any `blkid` probe needs.
  public static final int LEADING_PAD_BYTES = 4 << 20;

  /// Trailing zeroes: RAID, ZFS and GPT also put signatures at the end of a device.
  public static final int TRAILING_PAD_BYTES = 1 << 20;

  /// The precomputed digest state after the leading zeroes.
  private static final MessageDigest LEADING_PAD_DIGEST = digestLeadingPad();

  private final MessageDigest digest;

  /// Starts a digest.
  public PaddedDigest() {
    try {
      digest = (MessageDigest) LEADING_PAD_DIGEST.clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError("this JDK's SHA-256 digest cannot be cloned", e);
    }
  }

  /// Reads all of a channel, and returns its digest.
  ///
  /// @throws StorageException if a read fails, or the thread is interrupted
  public static byte[] of(VolumeRangeChannel channel) throws StorageException {
    var digest = new PaddedDigest();
    try (var buffers = ReadAhead.of(channel)) {
      while (buffers.hasNext()) {
        digest.update(buffers.next());
      }
    }
    return digest.finish();
  }

  private static MessageDigest digestLeadingPad() {
    var digest = Sha256.newDigest();
    digest.update(new byte[LEADING_PAD_BYTES]);
    return digest;
  }

  /// Adds data without changing the buffer's position.
  public void update(ByteBuffer bytes) {
    digest.update(bytes.duplicate());
  }

  /// Completes the digest. No more data can be added.
  public byte[] finish() {
    digest.update(new byte[TRAILING_PAD_BYTES]);
    return digest.digest();
  }
}
