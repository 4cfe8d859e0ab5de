package io.lumeo.filesystem;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One mount of a file system.
///
/// @param source the device path given to `mount`
/// @param device the kernel's `major:minor`
/// @param options those of the mount, followed by those of its file system and, from `mountinfo`,
///   its propagation
/// @param usedBytes the used space; null if it was not measured
/// @param availableBytes the space available to unprivileged users; null if it was not measured
public record MountEntry(
    String target,
    String source,
    String device,
    String type,
    List<String> options,
    @Nullable Long usedBytes,
    @Nullable Long availableBytes) {

  public MountEntry {
    options = List.copyOf(options);
  }

  /// Whether the mount or its file system is read-only.
  public boolean readOnly() {
    return options.contains("ro");
  }

  /// Whether it is shared or a slave, as every copy made by mount propagation is.
  public boolean propagates() {
    return options.stream().anyMatch(option -> option.matches("(shared|master):\\d+"));
  }

  /// The reason why the kernel has stopped writing to the file system, if the options show one.
  public Optional<String> failure() {
    boolean hasStopped =
        options.contains("emergency_ro")
            || options.contains("shutdown")
            || (readOnly() && options.getFirst().equals("rw"));
    return hasStopped
        ? Optional.of("its file system has become read-only; see the kernel log")
        : Optional.empty();
  }
}
