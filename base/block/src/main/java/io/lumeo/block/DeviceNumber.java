package io.lumeo.block;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The major and minor number of a Linux device.
public record DeviceNumber(long major, long minor) {

  /// Decodes a libc `dev_t`.
  static DeviceNumber of(long device) {
    return new DeviceNumber(
        ((device >>> 8) & 0xfff) | ((device >>> 32) & 0xffff_f000L),
        (device & 0xff) | ((device >>> 12) & 0xffff_ff00L));
  }

  /// The number of the device node at `path`; 0:0 for a regular file.
  ///
  /// @throws IOException if it does not exist
  public static DeviceNumber at(Path path) throws IOException {
    return of(((Number) Files.getAttribute(path, "unix:rdev")).longValue());
  }

  /// The kernel's notation: `7:0`.
  @Override
  public String toString() {
    return major + ":" + minor;
  }
}
