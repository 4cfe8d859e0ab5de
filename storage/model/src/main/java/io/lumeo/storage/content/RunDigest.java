package io.lumeo.storage.content;

import io.lumeo.common.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/// The SHA-256 of a byte run between two margins of zeroes. A host maps a run as a temporary
/// device, padded so that its programs do not take it for the file system it comes from; the host's
/// checksum thus includes the margins.
public final class RunDigest {
  /// Leading zeroes: more than any `blkid` probe needs.
  public static final int BEFORE_BYTES = 4 << 20;

  /// How many zeroes are behind it, where RAID, ZFS and GPT leave their marks too.
  public static final int BEHIND_BYTES = 1 << 20;

  /// The sum of the zeroes before a run, to go on from.
  private static final MessageDigest BEFORE = before();

  private final MessageDigest sum;

  /// Begins a sum.
  public RunDigest() {
    try {
      sum = (MessageDigest) BEFORE.clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError("the JDK's SHA-256 can be copied", e);
    }
  }

  private static MessageDigest before() {
    var sum = Sha256.newDigest();
    sum.update(new byte[BEFORE_BYTES]);
    return sum;
  }

  /// Adds what comes next; the buffer's position stays.
  public void add(ByteBuffer bytes) {
    sum.update(bytes.duplicate());
  }

  /// The sum of all that was added. Nothing can be added any more.
  public byte[] end() {
    sum.update(new byte[BEHIND_BYTES]);
    return sum.digest();
  }
}
