package io.lumeo.lvm.inventory;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A mounted file system. Sizes are null if the file system does not report them.
///
/// @param device the kernel's `major:minor`
/// @param source the device path given to `mount`
/// @param usedBytes the used space
/// @param availableBytes the space available to unprivileged users
record MountEntry(
    String target,
    String source,
    String device,
    String type,
    List<String> options,
    @Nullable Long usedBytes,
    @Nullable Long availableBytes) {

  MountEntry {
    options = List.copyOf(options);
  }

  boolean readOnly() {
    return options.contains("ro");
  }
}
