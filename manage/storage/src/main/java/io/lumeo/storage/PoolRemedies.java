package io.lumeo.storage;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The advice that only a pool's driver can give. In all texts `{name}` stands for the pool or
/// volume, and in commands `{value}` for the new size, the devices or the task; in `activate`, for
/// the folder or the files of the system.
///
/// @param commands [Change#kind] → the driver's own command line, used instead of the shared one
/// @param check how to get the pool's metadata checked, as a sentence
/// @param checkCommand a command that checks it and changes nothing, or null
/// @param addSpace how to give the pool more space when Lumeo finds none to add, as a sentence
/// @param logCommand a command that shows why the pool or one of its volumes has failed, or null
public record PoolRemedies(
    Map<String, String> commands,
    String check,
    @Nullable String checkCommand,
    String addSpace,
    @Nullable String logCommand) {
  /// Those of a driver that has no log to point to.
  public PoolRemedies(
      Map<String, String> commands, String check, @Nullable String checkCommand, String addSpace) {
    this(commands, check, checkCommand, addSpace, null);
  }
}
