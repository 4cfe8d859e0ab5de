package io.lumeo.storage.content;

import io.lumeo.common.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/// The SHA-256 of data with zero padding on both sides. A host maps volume ranges as a temporary
/// device, padded so that its tools do not detect the original file system; the host's checksum
/// therefore includes the padding. Not thread-safe.
public final class RunDigest {
  /// Leading zeroes: more than any `blkid` probe needs.
  public static final int BEFORE_BYTES = 4 << 20;

  /// Trailing zeroes: RAID, ZFS and GPT also put signatures at the end of a device.
  public static final int BEHIND_BYTES = 1 << 20;

  /// The precomputed digest state after the leading zeroes.
  private static final MessageDigest BEFORE = before();

  private final MessageDigest sum;

  /// Starts a digest.
  public RunDigest() {
    try {
      sum = (MessageDigest) BEFORE.clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError("the JDK's SHA-256 is cloneable", e);
    }
  }

  private static MessageDigest before() {
    var sum = Sha256.newDigest();
    sum.update(new byte[BEFORE_BYTES]);
    return sum;
  }

  /// Adds data without changing the buffer's position.
  public void add(ByteBuffer bytes) {
    sum.update(bytes.duplicate());
  }

  /// Completes the digest. No more data can be added.
  public byte[] end() {
    sum.update(new byte[BEHIND_BYTES]);
    return sum.digest();
  }
}
