package io.lumeo.filesystem;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.commands.LocalCommandRunner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/// Sets the keys of a LUKS1 volume that `cryptsetup` cannot reach, by running it on a temporary
/// copy of the header.
///
/// After a crash at any point, the volume opens with the old or the new key, and the call can be
/// repeated.
///
/// @param name of the volume, for messages
public record LuksHeaderEditor(BlockDevice device, String name) {
  /// For temporary files that must not reach a disk.
  public static final Path MEMORY_DIRECTORY = Path.of("/dev/shm");

  private static final int SCAN_BYTES = 1 << 20;

  private interface Edit {
    void apply(Cryptsetup copy) throws IOException;
  }

  /// Returns a header with a new volume key.
  ///
  /// @throws IOException if the key is unusable, or `cryptsetup` fails
  public static ByteBuffer newHeader(String name, LuksKeyFile key) throws IOException {
    return ByteBuffer.wrap(
        edit(
            name,
            new byte[LuksHeader.DEFAULT_BYTES],
            copy -> copy.formatLuks1(key.argument(), key.derivationOptions())));
  }

  /// The current header.
  ///
  /// @throws StorageException.InvalidArgument if the volume has none
  public LuksHeader header() throws IOException {
    return LuksHeader.read(device)
        .orElseThrow(() ->
            new StorageException.InvalidArgument(
                "'%s' has no LUKS1 header; omit the key if it is not encrypted, or restore it if its header was overwritten"
                    .formatted(name)));
  }

  /// Whether nothing was ever written after the header. Unwritten sectors decrypt to random bytes,
  /// so only the ciphertext shows that.
  ///
  /// @throws IOException if the volume has no header or cannot be read
  public boolean isBlank() throws IOException {
    var zeroes = MemorySegment.ofArray(new byte[SCAN_BYTES]);
    var buffer = MemorySegment.ofArray(new byte[SCAN_BYTES]);
    for (long at = nextData(header().sizeBytes());
        at < device.sizeBytes();
        at = nextData(at + SCAN_BYTES)) {
      device.read(at, buffer.asSlice(0, Math.min(SCAN_BYTES, device.sizeBytes() - at)));
      if (buffer.mismatch(zeroes) >= 0) {
        return false;
      }
    }
    return true;
  }

  /// Replaces the [placeholder][LuksHeader#placeholder] with a header.
  ///
  /// @throws IOException if the volume has a key or data, or cannot be written
  public void setFirstKey(LuksKeyFile key) throws IOException {
    if (header().uuid() != null) {
      throw new StorageException.InvalidArgument(
          "'%s' already has a key; specify that with --key-file".formatted(name));
    }
    if (!isBlank()) {
      throw new StorageException.AlreadyExists(
          "'%s' was written without encryption before it had a key; save that data, and create a new volume"
              .formatted(name));
    }
    var header = newHeader(name, key).array();
    write(header, BlockDevice.SECTOR_BYTES, header.length);
    write(header, 0, BlockDevice.SECTOR_BYTES);
  }

  /// Adds a key, unless the header has it; see [Cryptsetup#addKey]. The slot is enabled after its
  /// content is durable.
  ///
  /// @throws IOException if a key is wrong, or the volume cannot be written
  public void addKey(LuksKeyFile oldKey, LuksKeyFile newKey) throws IOException {
    var header =
        edit(
            name,
            read(),
            copy -> copy.addKey(oldKey.argument(), newKey.argument(), newKey.derivationOptions()));
    write(header, LuksHeader.DESCRIPTOR_BYTES, header.length);
    write(header, 0, LuksHeader.DESCRIPTOR_BYTES);
  }

  /// Removes a key from the header; see [Cryptsetup#removeKey]. The slot is disabled first: nothing
  /// could identify it once its content is gone.
  ///
  /// @throws IOException if the new key is wrong, or the volume cannot be written
  public void removeKey(LuksKeyFile oldKey, LuksKeyFile newKey) throws IOException {
    var header = edit(name, read(), copy -> copy.removeKey(oldKey.argument(), newKey.argument()));
    write(header, 0, LuksHeader.DESCRIPTOR_BYTES);
    write(header, LuksHeader.DESCRIPTOR_BYTES, header.length);
  }

  private long nextData(long from) throws IOException {
    long[] found = {device.sizeBytes()};
    if (from < device.sizeBytes()) {
      device.extents(
          from,
          device.sizeBytes() - from,
          (offset, _, state) -> {
            boolean isZero = state == ExtentState.HOLE || state == ExtentState.ZERO;
            if (!isZero) {
              found[0] = offset;
            }
            return isZero;
          });
    }
    return found[0];
  }

  private byte[] read() throws IOException {
    var header = new byte[header().sizeBytes()];
    device.read(0, MemorySegment.ofArray(header));
    return header;
  }

  private void write(byte[] header, int from, int to) throws IOException {
    device.write(from, MemorySegment.ofArray(header).asSlice(from, to - from));
    device.flush();
  }

  private static byte[] edit(String name, byte[] header, Edit edit) throws IOException {
    var copy = Files.createTempFile(MEMORY_DIRECTORY, "lumeo-header-", "");
    try {
      Files.write(copy, header);
      edit.apply(new Cryptsetup(LocalCommandRunner.direct(), copy.toString(), name));
      return Arrays.copyOf(Files.readAllBytes(copy), header.length);
    } finally {
      Files.delete(copy);
    }
  }
}
