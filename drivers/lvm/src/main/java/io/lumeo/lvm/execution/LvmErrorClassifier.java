package io.lumeo.lvm.execution;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Classifies the stderr of a failed LVM command into actionable errors. The first that matches
/// counts. The wording is the same in lvm2 2.03.16, 2.03.31 and 2.03.40.
enum LvmErrorClassifier {
  NO_SPACE("[Ii]nsufficient free space: (?<needed>\\d+) extents? needed, but only (?<free>\\d+)"),
  /// The wording of lvcreate.
  NO_SPACE_FOR_NEW("insufficient free space \\((?<free>\\d+) extents\\): (?<needed>\\d+) required"),
  /// Enough extents are free, but not where the allocation policy or striping requires them.
  NO_SUITABLE_SPACE(
      "Insufficient suitable .*for logical volume [^:]+: (?<needed>\\d+) more required"),
  NOT_LARGER(
      "New size given \\(\\d+ extents\\) not larger than existing size|"
          + "matches existing size|already (?:has|is) "),
  EXISTS("Logical [Vv]olume \"[^\"]+\" already exists"),
  ORIGIN_ACTIVE("Snapshot origin volumes can be resized only while inact"),
  SNAPSHOT_INVALID("Unable to merge invalidated snapshot"),
  POOL_FULL("free space in thin pool \\S+ reached threshold|is out of data space"),
  NOT_FOUND(
      "Volume group \"[^\"]+\" not found|Failed to find logical volume|Cannot process volume group"),
  /// The file system is frozen, which LVM must do itself when it suspends the volume.
  FROZEN("suspend ioctl on .*failed: Device or resource busy"),
  /// The wording of cryptsetup.
  WRONG_KEY("No key available with this passphrase"),
  /// With stdin closed, the command assumed no.
  UNEXPECTED_PROMPT("\\[y/n\\]"),
  IN_USE("in use|contains a filesystem in use|is used by another|target is busy"),
  OTHER("");

  private final Pattern pattern;

  LvmErrorClassifier(String pattern) {
    this.pattern = Pattern.compile(pattern);
  }

  static LvmErrorClassifier of(String stderr) {
    return Stream.of(values())
        .filter(error -> error.pattern.matcher(stderr).find())
        .findFirst()
        .orElse(OTHER);
  }

  /// Converts a command's stderr to an exception.
  ///
  /// @param stepTitle the title of the failed step
  /// @param errorLine the command's last error line
  /// @param extentBytes the volume group's extent size
  static StorageException failure(
      String stderr, String stepTitle, String errorLine, long extentBytes) {
    var error = of(stderr);
    var text = "%s failed: %s".formatted(stepTitle, HumanFormat.sanitize(errorLine));
    return switch (error) {
      case NO_SPACE, NO_SPACE_FOR_NEW -> {
        long needed = error.extents(stderr, "needed") * extentBytes;
        long free = error.extents(stderr, "free") * extentBytes;
        yield new OutOfSpace(
            ("cannot %s: %s is needed, but the volume group has %s free; add a device to"
                    + " the volume group")
                .formatted(stepTitle, HumanFormat.bytes(needed), HumanFormat.bytes(free)),
            needed - free);
      }
      case NO_SUITABLE_SPACE -> {
        long needed = error.extents(stderr, "needed") * extentBytes;
        yield new OutOfSpace(
            ("cannot %s: its layout and allocation policy need %s more of suitable space;"
                    + " add a device to the volume group")
                .formatted(stepTitle, HumanFormat.bytes(needed)),
            needed);
      }
      case POOL_FULL -> new OutOfSpace(text + "; extend the thin pool, then plan again");
      case NOT_FOUND -> new NotFound(text + "; rescan the host");
      case IN_USE -> new Busy(text + "; close or unmount it, then plan again");
      case FROZEN ->
          new Busy(
              ("cannot %s: the file system is already frozen, and LVM must freeze it"
                      + " itself; thaw it (fsfreeze --unfreeze) and plan again")
                  .formatted(stepTitle));
      case WRONG_KEY ->
          new CommandFailed(
              "cannot %s: the key file contains the wrong key".formatted(stepTitle),
              RemedyAction.UNLOCK_VOLUME
                  .of("GROUP/NAME", "FILE")
                  .withInstruction("specify the correct key file with '{command}'"));
      case ORIGIN_ACTIVE -> new Refused(text + "; remove its snapshots or deactivate it first");
      case SNAPSHOT_INVALID ->
          new Refused(text + "; the snapshot overflowed and its content is lost, so remove it");
      case UNEXPECTED_PROMPT ->
          new CommandFailed(
              text + "; the command prompted unexpectedly, and the prompt was declined");
      case NOT_LARGER, EXISTS, OTHER -> new CommandFailed(text);
    };
  }

  private long extents(String stderr, String group) {
    return Long.parseLong(pattern.matcher(stderr).results().findFirst().orElseThrow().group(group));
  }
}
