package io.lumeo.compatibility;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Random;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// Reads, compares and copies device contents.
public final class DeviceContents {
  private static final int PIECE_BYTES = 1 << 20;

  private DeviceContents() {}

  /// Returns the hash of the whole device, as `sha256sum` prints it.
  public static String sha256(BlockDevice device) throws IOException {
    try {
      var digest = MessageDigest.getInstance("SHA-256");
      read(device, digest::update);
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError("every Java has SHA-256", impossible);
    }
  }

  /// Returns a checksum for before-and-after comparisons. It is 40 times cheaper than SHA-256.
  public static long crc32c(BlockDevice device) throws IOException {
    var checksum = new CRC32C();
    read(device, checksum::update);
    return checksum.getValue();
  }

  private static void read(BlockDevice device, Consumer<ByteBuffer> reader) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(PIECE_BYTES);
      for (long at = 0; at < device.sizeBytes(); at += PIECE_BYTES) {
        var piece = buffer.asSlice(0, Math.min(PIECE_BYTES, device.sizeBytes() - at));
        device.read(at, piece);
        reader.accept(piece.asByteBuffer());
      }
    }
  }

  /// Copies the allocated ranges of `source` to `target`, which reads as zeroes elsewhere.
  static void copy(BlockDevice source, BlockDevice target) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(PIECE_BYTES);
      source.extents(
          0,
          source.sizeBytes(),
          (offset, length, state) -> {
            for (long done = 0; !state.readsAsZeroes() && done < length; done += PIECE_BYTES) {
              var piece = buffer.asSlice(0, Math.min(PIECE_BYTES, length - done));
              source.read(offset + done, piece);
              target.write(offset + done, piece);
            }
            return true;
          });
    }
  }

  /// Copies the file at `source` to the device.
  public static void load(Path source, BlockDevice target) throws IOException {
    try (var file = FileDevice.open(source, FileDevice.AccessMode.READ_ONLY)) {
      copy(file, target);
    }
  }

  /// Saves the device contents to a sparse file.
  public static Path save(BlockDevice source, Path target) throws IOException {
    try (var file = FileDevice.create(target, source.sizeBytes())) {
      copy(source, file);
    }
    return target;
  }

  public static byte[] read(BlockDevice device, long offset, int length) throws IOException {
    byte[] bytes = new byte[length];
    device.read(offset, MemorySegment.ofArray(bytes));
    return bytes;
  }

  public static byte[] random(Random random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
