package io.lumeo.service.volume;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.block.BlockDevice;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A kind of file whose bytes are not those of the disk in it, recognized by its signature.
///
/// @param description with its article
/// @param format null if Lumeo cannot import it
/// @param offset of the signature; negative from the end of the file
public record ImageContainer(
    String description, @Nullable ImportFormat format, int offset, String signature) {
  private static final int LAST_SECTOR = -BlockDevice.SECTOR_BYTES;

  /// The first match applies.
  private static final List<ImageContainer> ALL =
      List.of(
          new ImageContainer("a qcow image of version 1", null, 0, hex("514649fb00000001")),
          new ImageContainer("a qcow2 image", ImportFormat.QCOW2, 0, hex("514649fb")),
          new ImageContainer("a VMDK image", ImportFormat.VMDK, 0, "KDMV"),
          new ImageContainer("a VMDK descriptor", null, 0, "# Disk DescriptorFile"),
          new ImageContainer("a VMDK redo log", null, 0, "COWD"),
          new ImageContainer("a VDI image", ImportFormat.VDI, 64, hex("7f10dabe")),
          new ImageContainer("a VHDX image", ImportFormat.VHDX, 0, "vhdxfile"),
          new ImageContainer("a VHD image", ImportFormat.VHD, 0, "conectix"),
          new ImageContainer("a QED image", null, 0, "QED\0"),
          new ImageContainer("a Parallels image", null, 0, "WithoutFreeSpace"),
          new ImageContainer("a Parallels image", null, 0, "WithouFreSpacExt"),
          new ImageContainer("a Bochs image", null, 0, "Bochs Virtual HD Image"),
          new ImageContainer("an Android sparse image", null, 0, hex("3aff26ed")),
          new ImageContainer("a Proxmox VMA archive", null, 0, "VMA\0"),
          new ImageContainer("a tar or OVA archive", null, 257, "ustar"),
          new ImageContainer("a zip archive", null, 0, hex("504b0304")),
          new ImageContainer("a 7-Zip archive", null, 0, hex("377abcaf271c")),
          new ImageContainer("a gzip file", null, 0, hex("1f8b0800")),
          new ImageContainer("a gzip file", null, 0, hex("1f8b0808")),
          new ImageContainer("a bzip2 file", null, 4, "1AY&SY"),
          new ImageContainer("an xz file", null, 0, hex("fd377a585a00")),
          new ImageContainer("a Zstandard file", null, 0, hex("28b52ffd")),
          new ImageContainer("an LZ4 file", null, 0, hex("04224d18")),
          new ImageContainer("a VHD image", ImportFormat.VHD, LAST_SECTOR, "conectix"),
          new ImageContainer("a DMG image", null, LAST_SECTOR, "koly\0\0\0\4"));

  /// Returns the kind of a file or block device; empty if it looks like a raw disk.
  public static Optional<ImageContainer> of(Path file) throws IOException {
    return of(text(file, 0), text(file, Math.max(0, sizeBytes(file) + LAST_SECTOR)));
  }

  /// Returns the kind of a stream, as far as its start reveals it.
  public static Optional<ImageContainer> ofFirstSector(byte[] sector) {
    return of(new String(sector, ISO_8859_1), "");
  }

  /// Returns the size of a regular file or a block device.
  public static long sizeBytes(Path file) throws IOException {
    try (var channel = Files.newByteChannel(file)) {
      return channel.size();
    }
  }

  private static Optional<ImageContainer> of(String first, String last) {
    return ALL.stream()
        .filter(it ->
            it.offset < 0
                ? last.startsWith(it.signature, it.offset - LAST_SECTOR)
                : first.startsWith(it.signature, it.offset))
        .findFirst();
  }

  private static String text(Path file, long offset) throws IOException {
    return new String(read(file, offset, BlockDevice.SECTOR_BYTES), ISO_8859_1);
  }

  /// Reads a range, with zeroes beyond the end of the file.
  public static byte[] read(Path file, long offset, int lengthBytes) throws IOException {
    try (var channel = Files.newByteChannel(file)) {
      var input = Channels.newInputStream(channel.position(offset));
      return Arrays.copyOf(input.readNBytes(lengthBytes), lengthBytes);
    }
  }

  private static String hex(String digits) {
    return new String(HexFormat.of().parseHex(digits), ISO_8859_1);
  }
}
