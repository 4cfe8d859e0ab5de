package io.lumeo.block;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// Keeps one client from writing plaintext to an encrypted volume that has no key yet.
///
/// Such a volume starts with a LUKS1 header whose cipher is [#NO_KEY_CIPHER]. It accepts only a
/// real header: at once, or first the rest and then the first sector. The offsets are those of the
/// "LUKS1 On-Disk Format Specification". Thread-safe.
public final class KeylessVolumeGuard {
  /// The cipher name in the header of a volume without a key.
  public static final String NO_KEY_CIPHER = "lumeo-no-key-yet";

  /// The size of the header that the first key brings.
  public static final int HEADER_BYTES = 2 << 20;

  private static final String MAGIC = "LUKS";
  private static final int CIPHER_OFFSET = 8;

  /// The state of the last key slot, which is in the second sector.
  private static final int LAST_SLOT_OFFSET = 544;

  private static final int SLOT_DISABLED = 0x0000dead;
  private static final ValueLayout.OfInt BIG_ENDIAN_INT =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  /// Tells whether a volume may be encrypted. No other volume is read.
  @FunctionalInterface
  public interface EncryptionQuery {
    /// Asks the volume's storage.
    boolean mayBeEncrypted() throws IOException;
  }

  private final BlockDevice device;
  private final String name;
  private final EncryptionQuery query;
  private volatile boolean acceptsAll;
  private volatile boolean isWritingHeader;

  /// Creates a guard; `name` identifies the volume in error messages.
  public KeylessVolumeGuard(BlockDevice device, String name, EncryptionQuery query) {
    this.device = device;
    this.name = name;
    this.query = query;
  }

  /// Returns whether a check has found that the volume takes any write. Does not block.
  public boolean acceptsAll() {
    return acceptsAll;
  }

  /// Checks a write before it is applied.
  ///
  /// @throws StorageException.Denied if the volume has no key, and the write is not of a header
  public void checkWrite(long offset, MemorySegment source) throws IOException {
    if (!hasNoKey() || (offset == 0 && has(source, 0, MAGIC))) {
      return;
    }
    long slot = LAST_SLOT_OFFSET - offset;
    if (offset == BlockDevice.SECTOR_BYTES
        && slot + Integer.BYTES <= source.byteSize()
        && source.get(BIG_ENDIAN_INT, slot) == SLOT_DISABLED) {
      isWritingHeader = true;
    }
    if (!isWritingHeader
        || offset < BlockDevice.SECTOR_BYTES
        || offset + source.byteSize() > HEADER_BYTES) {
      throw noKeyError();
    }
  }

  /// Checks a discard or zeroing before it is applied.
  ///
  /// @throws StorageException.Denied if it would erase the header of a volume without a key
  public void checkErase(long offset) throws IOException {
    if (offset < BlockDevice.SECTOR_BYTES && hasNoKey()) {
      throw noKeyError();
    }
  }

  /// Reads the header each time until there is a key, which another client may set.
  private boolean hasNoKey() throws IOException {
    if (acceptsAll) {
      return false;
    }
    if (device.sizeBytes() > HEADER_BYTES && query.mayBeEncrypted()) {
      var sector = MemorySegment.ofArray(new byte[BlockDevice.SECTOR_BYTES]);
      device.read(0, sector);
      if (has(sector, 0, MAGIC) && has(sector, CIPHER_OFFSET, NO_KEY_CIPHER)) {
        return true;
      }
    }
    acceptsAll = true;
    return false;
  }

  private static boolean has(MemorySegment bytes, long offset, String text) {
    var wanted = MemorySegment.ofArray(text.getBytes(US_ASCII));
    return offset + wanted.byteSize() <= bytes.byteSize()
        && bytes.asSlice(offset, wanted.byteSize()).mismatch(wanted) < 0;
  }

  private StorageException noKeyError() {
    return new StorageException.Denied(
        "'%s' is encrypted and has no key yet; set one, or mount it with a key file"
            .formatted(name));
  }
}
