package io.lumeo.service.vm;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PinnedFile;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.volume.ImageContainer;
import io.lumeo.service.volume.ImportFormat;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// An untrusted image in a file or on a block device, which refers to no other file.
///
/// @param file the path of a [PinnedFile]
/// @param name its name in messages
/// @param sizeBytes the size of its disk, in whole sectors
/// @param changedAt its `ctime` before it was checked
record SourceImage(Path file, Path name, ImportFormat format, long sizeBytes, FileTime changedAt)
    implements ImportSource {
  /// From QEMU's `docs/interop/qcow2.txt`; big-endian. The last field exists from version 3.
  private static final StructLayout QCOW2_HEADER =
      MemoryLayout.structLayout(
          ValueLayout.JAVA_INT.withName("magic"),
          ValueLayout.JAVA_INT.withName("version"),
          ValueLayout.JAVA_LONG.withName("backing_file_offset"),
          MemoryLayout.paddingLayout(8),
          ValueLayout.JAVA_LONG.withName("size"),
          ValueLayout.JAVA_INT.withName("crypt_method"),
          MemoryLayout.paddingLayout(24),
          ValueLayout.JAVA_INT.withName("nb_snapshots"),
          MemoryLayout.paddingLayout(8),
          ValueLayout.JAVA_LONG.withName("incompatible_features"));

  private static final long EXTERNAL_DATA_FILE = 1 << 2;

  /// From VMware's "Virtual Disk Format 5.0". The descriptor follows the first sector.
  private static final int VMDK_CAPACITY_OFFSET = 12;

  private static final int VMDK_DESCRIPTOR_BYTES = 20 * BlockDevice.SECTOR_BYTES;
  private static final Pattern WHOLE_VMDK =
      Pattern.compile("createType\\s*=\\s*\"(monolithicSparse|streamOptimized)\"");

  /// From Microsoft's "Virtual Hard Disk Image Format Specification".
  private static final int VHD_TYPE_OFFSET = 60;

  private static final int VHD_DIFFERENCING = 4;

  /// The last bytes of an MBR, which a GPT disk also has.
  private static final short MBR_SIGNATURE = 0x55aa;

  /// Checks a file. The header is read here, because even `qemu-img info` may open the files that
  /// it names (CVE-2024-4467).
  ///
  /// @param name the file's name in messages
  static SourceImage of(PinnedFile pinned, Path name, ImportOptions options) throws IOException {
    var file = pinned.path();
    var changedAt = changeTimeOf(file);
    var format = formatOf(ImageContainer.of(file), name, options, defaultFormat(file, name));
    if (format != ImportFormat.RAW && options.format() == null && !Files.isRegularFile(file)) {
      // The guest that had the device may have written that header.
      throw invalid(
          name,
          "starts like a %1$s image; import it with --format %1$s, or with --verbatim if it is a raw disk"
              .formatted(format.extension()));
    }
    long bytes =
        switch (format) {
          case RAW -> ImageContainer.sizeBytes(file);
          case QCOW2 -> qcow2Bytes(file, name, options.discardSnapshots());
          case VMDK -> {
            requireWholeVmdk(file, name);
            yield virtualBytes(file, name, format);
          }
          case VHD -> {
            requireWholeVhd(file, name);
            yield virtualBytes(file, name, format);
          }
          case VDI, VHDX -> virtualBytes(file, name, format); // QEMU refuses one with a parent
        };
    if (bytes <= 0 || bytes > Long.MAX_VALUE - BlockDevice.SECTOR_BYTES) {
      throw invalid(name, "is empty or has an invalid size; check that it is complete");
    }
    long sectors = Math.ceilDiv(bytes, BlockDevice.SECTOR_BYTES);
    return new SourceImage(file, name, format, sectors * BlockDevice.SECTOR_BYTES, changedAt);
  }

  @Override
  public void copyTo(RangeChannelDevice volume) throws IOException {
    var source = qemuName(file, format);
    QemuImg.run(
        volume,
        address -> List.of("convert", "-n", "--target-is-zero", "-O", "raw", source, address));
  }

  @Override
  public void verify(RangeChannelDevice volume) throws IOException {
    var source = qemuName(file, format);
    QemuImg.run(volume, address -> List.of("compare", "-F", "raw", source, address));
    requireUnchanged();
  }

  /// Checks that what has been read is one state of the file, and the one whose header was checked.
  void requireUnchanged() throws IOException {
    if (Files.isRegularFile(file) && !changeTimeOf(file).equals(changedAt)) {
      throw new StorageException.Busy(
          "%s was modified during the import, so nothing was created; stop the program that writes it"
              .formatted(name));
    }
  }

  private static FileTime changeTimeOf(Path file) throws IOException {
    return (FileTime) Files.getAttribute(file, "unix:ctime");
  }

  /// Returns the format that the option or the extension names, if the content agrees. Without
  /// either, a container is recognized by its signature.
  ///
  /// @param unmarked the format of content without a signature or a name; empty to refuse that
  static ImportFormat formatOf(
      Optional<ImageContainer> container,
      Path name,
      ImportOptions options,
      Optional<ImportFormat> unmarked)
      throws StorageException {
    var given = options.format();
    if (options.verbatim()) {
      if (given != null && given != ImportFormat.RAW) {
        throw invalid(name, "cannot be imported both verbatim and as " + given.extension());
      }
      return ImportFormat.RAW;
    }
    var named = Optional.ofNullable(given).or(() -> ImportFormat.ofExtension(name));
    if (container.isPresent()) {
      var format = container.get().format();
      var remedy =
          format == null
              ? "first unpack it or convert it with 'qemu-img convert'"
              : "import it with --format " + format.extension();
      if (format == null || named.orElse(format) != format) {
        throw invalid(
            name,
            "is %s; %s, or use --verbatim if its bytes are the raw disk"
                .formatted(container.get().description(), remedy));
      }
      return format;
    }
    if (named.isPresent() && named.get() != ImportFormat.RAW) {
      throw invalid(
          name,
          "has no %s header; check that it is complete, or specify its format with --format"
              .formatted(named.get().extension()));
    }
    return named
        .or(() -> unmarked)
        .orElseThrow(() ->
            invalid(
                name,
                "has no known image header; if it is a raw disk, import it with --format raw"));
  }

  /// A block device is a raw disk, and so is an `.img` with a partition table.
  private static Optional<ImportFormat> defaultFormat(Path file, Path name) throws IOException {
    boolean isPartitioned =
        readSector(file, 0).getShort(BlockDevice.SECTOR_BYTES - Short.BYTES) == MBR_SIGNATURE;
    return Optional.of(ImportFormat.RAW)
        .filter(
            _ -> !Files.isRegularFile(file) || (isPartitioned && name.toString().endsWith(".img")));
  }

  /// The file name for `qemu-img`, which fixes the format and rules out a backing file.
  private static String qemuName(Path file, ImportFormat format) {
    var options = new HashMap<String, @Nullable Object>();
    var protocol = Files.isRegularFile(file) ? "file" : "host_device";
    options.put("driver", format.driver());
    options.put("file", Map.of("driver", protocol, "filename", file.toString()));
    if (format == ImportFormat.QCOW2 || format == ImportFormat.VMDK) {
      options.put("backing", null);
    }
    return "json:" + Json.writeString(options);
  }

  private static long virtualBytes(Path file, Path name, ImportFormat format) throws IOException {
    var info = QemuImg.run(List.of("info", "--output=json", qemuName(file, format)));
    if (Json.at(Json.readOutput("qemu-img", info), "virtual-size") instanceof Number bytes) {
      return bytes.longValue();
    }
    throw invalid(name, "has no size, according to qemu-img; check that it is complete");
  }

  /// Without a capacity, QEMU opens the extent files that the descriptor names. An extent of a
  /// split disk has no descriptor.
  private static void requireWholeVmdk(Path file, Path name) throws IOException {
    var header = readSector(file, 0).order(ByteOrder.LITTLE_ENDIAN);
    var descriptor =
        new String(
            ImageContainer.read(file, BlockDevice.SECTOR_BYTES, VMDK_DESCRIPTOR_BYTES),
            StandardCharsets.ISO_8859_1);
    if (header.getLong(VMDK_CAPACITY_OFFSET) == 0
        || !WHOLE_VMDK.matcher(descriptor).find()
        || descriptor.contains("parentFileNameHint")) {
      throw incomplete(name);
    }
  }

  /// QEMU would read the parent's part of a differencing disk as zeroes.
  private static void requireWholeVhd(Path file, Path name) throws IOException {
    var footer =
        readSector(file, Math.max(0, ImageContainer.sizeBytes(file) - BlockDevice.SECTOR_BYTES));
    if (footer.getInt(VHD_TYPE_OFFSET) == VHD_DIFFERENCING) {
      throw incomplete(name);
    }
  }

  private static StorageException incomplete(Path name) {
    return invalid(
        name, "has a parent, or is one file of several; merge them into one image first");
  }

  private static long qcow2Bytes(Path file, Path name, boolean discardSnapshots)
      throws IOException {
    var header = readSector(file, 0);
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
    int snapshots = header.getInt(offset("nb_snapshots"));
    if (snapshots != 0 && !discardSnapshots) {
      throw invalid(
          name,
          ("has %s, which the volume would not have; extract those that you need with 'qemu-img"
                  + " convert -l', and import its current content with --discard-snapshots")
              .formatted(HumanFormat.count(snapshots, "internal snapshot")));
    }
    return header.getLong(offset("size"));
  }

  private static ByteBuffer readSector(Path file, long offset) throws IOException {
    return ByteBuffer.wrap(ImageContainer.read(file, offset, BlockDevice.SECTOR_BYTES));
  }

  private static int offset(String field) {
    return (int) QCOW2_HEADER.byteOffset(groupElement(field));
  }

  private static StorageException invalid(Path file, String reason) {
    return new StorageException.InvalidArgument(file + " " + reason);
  }
}
