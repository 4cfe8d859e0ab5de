package io.lumeo.service.volume;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// The format of a disk image that Lumeo can import.
public enum ImportFormat {
  RAW("raw"),
  QCOW2("qcow2"),
  VMDK("vmdk"),
  VDI("vdi"),
  VHD("vpc"),
  VHDX("vhdx");

  private final String driver;

  ImportFormat(String driver) {
    this.driver = driver;
  }

  /// Returns the format that a file's extension names.
  public static Optional<ImportFormat> ofExtension(Path file) {
    var name = file.toString().toLowerCase(Locale.ROOT);
    return Stream.of(values()).filter(it -> name.endsWith("." + it.extension())).findAny();
  }

  /// Returns the usual extension, without its dot.
  public String extension() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// The name in QEMU.
  public String driver() {
    return driver;
  }
}
