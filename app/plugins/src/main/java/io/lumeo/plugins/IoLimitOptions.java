package io.lumeo.plugins;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.service.volume.IoLimitEdit;
import java.util.Map;

/// Parses `max-iops` and `max-bandwidth`, the same for storage classes and Docker volumes.
public final class IoLimitOptions {
  private IoLimitOptions() {}

  /// Removes the two options from `options`, and returns their values.
  ///
  /// @throws StorageException.InvalidArgument if a value is malformed
  public static IoLimitEdit take(Map<String, String> options) throws StorageException {
    var iops = options.remove("max-iops");
    var bandwidth = options.remove("max-bandwidth");
    if (iops != null && !iops.matches("[0-9]{1,12}")) {
      throw new StorageException.InvalidArgument(
          "invalid option 'max-iops': '%s' is not a number; write it as 500".formatted(iops));
    }
    try {
      return new IoLimitEdit(
          iops == null ? null : Long.valueOf(iops),
          bandwidth == null ? null : Long.valueOf(ByteSize.parse(bandwidth).bytes()));
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "invalid option 'max-bandwidth': " + e.getMessage());
    }
  }
}
