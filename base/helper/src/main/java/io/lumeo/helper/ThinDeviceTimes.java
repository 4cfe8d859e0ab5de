package io.lumeo.helper;

import io.lumeo.commands.HostCommand;
import io.lumeo.commands.ShellScripts;
import java.util.Optional;
import java.util.regex.Pattern;

/// Times of a dm-thin device on its pool's snapshot clock, which advances with each snapshot. They
/// are computed on the pool's host, so no mapping passes through the root helper or `ssh`.
///
/// @param lastSnapshot equals `creation` until a snapshot is taken of the device
/// @param newestMapping -1 if it has none
public record ThinDeviceTimes(long creation, long lastSnapshot, long newestMapping) {
  static final String SCRIPT =
      ShellScripts.read(ThinDeviceTimes.class.getResourceAsStream("thin-times.sh"));

  private static final Pattern OUTPUT = Pattern.compile("(\\d{1,10}) (\\d{1,10}) (-1|\\d{1,10})");

  /// Returns the command that prints the times of a device.
  ///
  /// @param metadata the metadata device of a pool that has a metadata snapshot
  public static HostCommand command(long deviceId, String metadata) {
    return HostCommand.of("sh", "-c", SCRIPT, "sh", Long.toString(deviceId), metadata);
  }

  /// Parses the output of [#command]; empty if it is malformed.
  public static Optional<ThinDeviceTimes> parse(String output) {
    var fields = OUTPUT.matcher(output.strip());
    return fields.matches()
        ? Optional.of(
            new ThinDeviceTimes(
                Long.parseLong(fields.group(1)),
                Long.parseLong(fields.group(2)),
                Long.parseLong(fields.group(3))))
        : Optional.empty();
  }

  /// Whether a snapshot has a mapping that it has not inherited.
  public boolean wasWrittenSinceCreation() {
    return newestMapping >= creation;
  }

  /// Whether a snapshot has been taken of the device, and it was written after that.
  public boolean wasWrittenSinceLastSnapshot() {
    return lastSnapshot > creation && newestMapping >= lastSnapshot;
  }
}
