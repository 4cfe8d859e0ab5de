package io.lumeo.lvm.health;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.inventory.BlkidResult;
import io.lumeo.lvm.inventory.CommandResultCache;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.VolumeContentReader;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.lvm.report.LogicalVolumeRow;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds boot-time references to a volume by UUID or label, which an active snapshot would match
/// too.
///
/// Only a warning is possible. LVM activates a classic snapshot with its origin regardless of
/// flags. Its lower udev link priority helps only once both devices exist, and not for `blkid`. A
/// merge would copy a new UUID to the origin.
public record BootReferenceFinder(CommandResultCache cache) {
  private static final HostCommand LINES =
      HostCommand.of(
              List.of(
                  "grep -H -s -i -e uuid -e label -- /etc/fstab /etc/crypttab /proc/cmdline"
                      .split(" ", -1)))
          .withTimeout(LvmPlanStep.SHORT_TIMEOUT);

  /// A non-comment line, prefixed with its file name.
  private static final Pattern LINE = Pattern.compile("([^:]+):\\s*+([^#].*)");

  /// Returns the references that match more than one volume at boot, by volume uuid.
  public Map<String, String> findAmbiguous(LvmHostState state) throws StorageException {
    var found = new HashMap<String, String>();
    for (var group : state.report().groups()) {
      var origins =
          group.volumes().stream()
              .filter(copy -> !copy.hidden() && !copy.isReplacement() && !copy.origin().isEmpty())
              .flatMap(copy ->
                  group.volume(copy.origin()).stream()
                      .filter(origin -> isDuplicateAtBoot(state, copy, origin)))
              .distinct()
              .toList();
      for (var origin : origins) {
        find(origin).ifPresent(reference -> found.put(origin.uuid(), reference));
      }
    }
    return found;
  }

  private static boolean isDuplicateAtBoot(
      LvmHostState state, LogicalVolumeRow copy, LogicalVolumeRow origin) {
    if (copy.isClassicSnapshot()) {
      return !copy.snapshotInvalid();
    }
    var uuid =
        state
            .content(copy.uuid())
            .map(LvmHostState.VolumeContent::uuid)
            .filter(id -> !id.isEmpty());
    return !copy.skipsActivation()
        && uuid.isPresent()
        && uuid.equals(state.content(origin.uuid()).map(LvmHostState.VolumeContent::uuid));
  }

  /// Returns a reference such as `LABEL=data in /etc/fstab`; empty if there is none or the volume
  /// is unreadable.
  public Optional<String> find(LogicalVolumeRow volume) throws StorageException {
    var device = volume.path();
    if (device == null || !VolumeContentReader.canBeProbed(volume)) {
      return Optional.empty();
    }
    // A non-zero status only means no match or a missing file.
    var lines = cache.run(LINES, _ -> true).stdout();
    if (lines.lines().noneMatch(LINE.asMatchPredicate())) {
      return Optional.empty();
    }
    var probed = cache.run(BlkidResult.command(List.of(device))).stdout();
    return findIn(lines, BlkidResult.parse(probed).getOrDefault(device, BlkidResult.EMPTY));
  }

  static Optional<String> findIn(String lines, BlkidResult probe) {
    return Stream.of("UUID", "LABEL")
        .flatMap(tag -> findReferences(lines, tag, probe.values().getOrDefault(tag, "")))
        .findFirst();
  }

  private static Stream<String> findReferences(String lines, String tag, String value) {
    var lower = tag.toLowerCase(Locale.ROOT);
    var reference =
        Pattern.compile(
            "(?:\\b%s=\"?|/by-%s/|luks\\.%s=(?:luks-)?)%s(?:[\"\\s,]|$)"
                .formatted(tag, lower, lower, Pattern.quote(value)));
    return lines
        .lines()
        .map(line -> LINE.matcher(line.replace("\\040", " ").replace("\\x20", " ")))
        .filter(line -> !value.isEmpty() && line.matches())
        .filter(line -> reference.matcher(line.group(2)).find())
        .map(line -> HumanFormat.sanitize("%s=%s in %s".formatted(tag, value, line.group(1))));
  }
}
