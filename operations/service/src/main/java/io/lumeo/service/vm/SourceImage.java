package io.lumeo.service.vm;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PinnedFile;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// An untrusted image file that refers to no other file.
///
/// @param file the path of a [PinnedFile]
/// @param sizeBytes the size of its disk, in whole sectors
record SourceImage(Path file, ImageFormat format, long sizeBytes) {
  /// From QEMU's `docs/interop/qcow2.txt`; big-endian. The last field exists from version 3.
  private static final StructLayout QCOW2_HEADER =
      MemoryLayout.structLayout(
          ValueLayout.JAVA_INT.withName("magic"),
          ValueLayout.JAVA_INT.withName("version"),
          ValueLayout.JAVA_LONG.withName("backing_file_offset"),
          MemoryLayout.paddingLayout(8),
          ValueLayout.JAVA_LONG.withName("size"),
          ValueLayout.JAVA_INT.withName("crypt_method"),
          MemoryLayout.paddingLayout(36),
          ValueLayout.JAVA_LONG.withName("incompatible_features"));

  private static final int QCOW2_MAGIC = 0x514649fb;
  private static final long EXTERNAL_DATA_FILE = 1 << 2;

  /// The last bytes of an MBR, which a GPT disk also has.
  private static final short MBR_SIGNATURE = 0x55aa;

  /// Opens a file without following another user's link to a file that this user does not own.
  static PinnedFile pin(Path path) throws IOException {
    if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
      throw new StorageException.NotFound(
          "%s is not a readable regular file; check the path, which follows the volume's name"
              .formatted(path));
    }
    return TrustedDirectory.pin(path);
  }

  /// Returns the format that the extension names. Cloud images of both formats end in `.img`, so
  /// these are recognized by the qcow2 magic or by a partition table. A guest can write that magic
  /// to a raw disk, but [#of] rejects a header that refers to another file.
  static ImageFormat detectFormat(PinnedFile pinned, Path name) throws IOException {
    if (!name.toString().endsWith(".img")) {
      return ImageFormat.ofExtension(name);
    }
    var sector = readFirstSector(pinned.path());
    boolean isQcow2 = sector.getInt(offset("magic")) == QCOW2_MAGIC;
    boolean isPartitioned =
        sector.getShort(BlockDevice.SECTOR_BYTES - Short.BYTES) == MBR_SIGNATURE;
    if (isQcow2 == isPartitioned) {
      throw invalid(
          name,
          "is not clearly a qcow2 image or a partitioned disk; specify its format with --format raw or --format qcow2");
    }
    return isQcow2 ? ImageFormat.QCOW2 : ImageFormat.RAW;
  }

  /// Checks a file. The header is read here, because even `qemu-img info` may open the files that
  /// it names (CVE-2024-4467).
  ///
  /// @param name the file's name in messages
  static SourceImage of(PinnedFile pinned, Path name, ImageFormat format) throws IOException {
    var file = pinned.path();
    long bytes = format == ImageFormat.RAW ? Files.size(file) : qcow2Bytes(file, name);
    if (bytes <= 0 || bytes > Long.MAX_VALUE - BlockDevice.SECTOR_BYTES) {
      throw invalid(name, "is empty or has an invalid size; check that it is complete");
    }
    long sectors = Math.ceilDiv(bytes, BlockDevice.SECTOR_BYTES);
    return new SourceImage(file, format, sectors * BlockDevice.SECTOR_BYTES);
  }

  /// The file name for `qemu-img`, which fixes the format and rules out a backing file.
  String qemuName() {
    var options = new HashMap<String, @Nullable Object>();
    options.put("driver", format.driver());
    options.put("file", Map.of("driver", "file", "filename", file.toString()));
    if (format == ImageFormat.QCOW2) {
      options.put("backing", null);
    }
    return "json:" + Json.writeString(options);
  }

  private static long qcow2Bytes(Path file, Path name) throws IOException {
    var header = readFirstSector(file);
    if (header.getInt(offset("magic")) != QCOW2_MAGIC) {
      throw invalid(name, "is not a qcow2 image; check its format");
    }
    if (header.getLong(offset("backing_file_offset")) != 0
        || (header.getInt(offset("version")) > 2
            && (header.getLong(offset("incompatible_features")) & EXTERNAL_DATA_FILE) != 0)) {
      throw invalid(
          name,
          "has a backing file or an external data file, which could be any file of this machine;"
              + " if you trust it, flatten it first with 'qemu-img convert'");
    }
    if (header.getInt(offset("crypt_method")) != 0) {
      throw invalid(name, "is encrypted; decrypt it first with 'qemu-img convert'");
    }
    return header.getLong(offset("size"));
  }

  private static ByteBuffer readFirstSector(Path file) throws IOException {
    try (var input = Files.newInputStream(file)) {
      return ByteBuffer.wrap(
          Arrays.copyOf(input.readNBytes(BlockDevice.SECTOR_BYTES), BlockDevice.SECTOR_BYTES));
    }
  }

  private static int offset(String field) {
    return (int) QCOW2_HEADER.byteOffset(groupElement(field));
  }

  private static StorageException invalid(Path file, String reason) {
    return new StorageException.InvalidArgument(file + " " + reason);
  }
}
