package io.lumeo.filesystem;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.KeylessVolumeGuard;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The start of a LUKS1 volume, from the "LUKS1 On-Disk Format Specification".
///
/// @param sizeBytes of the header with its key slots; the encrypted data follows
/// @param uuid the same in all snapshots, clones and backups; null in a [#placeholder]
public record LuksHeader(int sizeBytes, @Nullable UUID uuid) {
  /// The size of the headers that Lumeo creates.
  public static final int DEFAULT_BYTES = KeylessVolumeGuard.HEADER_BYTES;

  /// The length of the part that describes the cipher and the key slots.
  public static final int DESCRIPTOR_BYTES = 1024;

  private static final int MAX_BYTES = 64 << 20;
  private static final long MAGIC_AND_VERSION = 0x4c554b53_babe_0001L;
  private static final int UUID_LENGTH = 36;

  /// Big-endian.
  private static final StructLayout LAYOUT =
      MemoryLayout.structLayout(
          ValueLayout.JAVA_LONG.withName("magic"),
          MemoryLayout.sequenceLayout(32, ValueLayout.JAVA_BYTE).withName("cipher-name"),
          MemoryLayout.paddingLayout(64),
          ValueLayout.JAVA_INT.withName("payload-offset"),
          MemoryLayout.paddingLayout(60),
          MemoryLayout.sequenceLayout(40, ValueLayout.JAVA_BYTE).withName("uuid"));

  private static final int KEY_SLOTS = 8;
  private static final int KEY_ENABLED = 0x00ac71f3;
  private static final int SALT_BYTES = 32;

  /// The key slots follow [#LAYOUT].
  private static final StructLayout KEY_SLOT =
      MemoryLayout.structLayout(
          ValueLayout.JAVA_INT.withName("active"),
          MemoryLayout.paddingLayout(4),
          MemoryLayout.sequenceLayout(SALT_BYTES, ValueLayout.JAVA_BYTE).withName("salt"),
          MemoryLayout.paddingLayout(8));

  /// The first sector of an encrypted volume that has no key yet. Other programs recognize it as
  /// LUKS, and cannot open it.
  public static ByteBuffer placeholder() {
    return ByteBuffer.allocate(BlockDevice.SECTOR_BYTES)
        .putLong(offset("magic"), MAGIC_AND_VERSION)
        .put(offset("cipher-name"), KeylessVolumeGuard.NO_KEY_CIPHER.getBytes(US_ASCII))
        .putInt(offset("payload-offset"), DEFAULT_BYTES / BlockDevice.SECTOR_BYTES);
  }

  /// Reads the header of a device; empty if it has none, or no data after it.
  public static Optional<LuksHeader> read(BlockDevice device) throws IOException {
    if (device.sizeBytes() < BlockDevice.SECTOR_BYTES) {
      return Optional.empty();
    }
    var sector = ByteBuffer.allocate(BlockDevice.SECTOR_BYTES);
    device.read(0, MemorySegment.ofBuffer(sector));
    return parse(sector).filter(header -> header.sizeBytes < device.sizeBytes());
  }

  /// Parses at least one sector of untrusted data; empty if it is not LUKS1.
  public static Optional<LuksHeader> parse(ByteBuffer start) {
    var sector = start.slice(start.position(), BlockDevice.SECTOR_BYTES);
    if (sector.equals(placeholder())) {
      return Optional.of(new LuksHeader(DEFAULT_BYTES, null));
    }
    long bytes = (long) sector.getInt(offset("payload-offset")) * BlockDevice.SECTOR_BYTES;
    var uuid = US_ASCII.decode(sector.slice(offset("uuid"), UUID_LENGTH)).toString();
    return sector.getLong(offset("magic")) == MAGIC_AND_VERSION
            && bytes > DESCRIPTOR_BYTES
            && bytes <= MAX_BYTES
            && uuid.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")
        ? Optional.of(new LuksHeader((int) bytes, UUID.fromString(uuid)))
        : Optional.empty();
  }

  /// Identifies the keys of a header by the salts of its active key slots. Adding a key draws a new
  /// salt, so two headers of one volume have a key in common if they have a salt in common.
  ///
  /// @param start at least the first [#DESCRIPTOR_BYTES]
  public static Set<ByteBuffer> keySalts(ByteBuffer start) {
    return IntStream.range(0, KEY_SLOTS)
        .mapToObj(slot ->
            start.slice(
                start.position() + (int) (LAYOUT.byteSize() + slot * KEY_SLOT.byteSize()),
                (int) KEY_SLOT.byteSize()))
        .filter(
            slot -> slot.getInt((int) KEY_SLOT.byteOffset(groupElement("active"))) == KEY_ENABLED)
        .map(slot -> slot.slice((int) KEY_SLOT.byteOffset(groupElement("salt")), SALT_BYTES))
        .collect(Collectors.toSet());
  }

  private static int offset(String field) {
    return (int) LAYOUT.byteOffset(groupElement(field));
  }
}
