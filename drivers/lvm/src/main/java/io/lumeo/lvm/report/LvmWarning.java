package io.lumeo.lvm.report;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A warning that LVM prints with its report and that no field shows. For a duplicate physical
/// volume, for example, the report has only the device that LVM chose.
///
/// @param subject the affected object, as documented for each kind
/// @param detail additional information, or empty
public record LvmWarning(Kind kind, String subject, String detail) {
  /// Kinds of warning, matched by LVM's wording. The pattern's groups are subject and detail.
  public enum Kind {
    /// A device that is not used, and the uuid of the physical volume that it claims to be.
    DUPLICATE("Not using device (\\S+) for PV ([\\w!#-]+)"),
    /// A volume, and the devices that it runs on in place of those that LVM finds.
    MISMATCH("Device mismatch detected for (\\S+) which is accessing (.+) instead of"),
    /// A device whose copy of its group's metadata cannot be read.
    DAMAGED(
        "(?:mda header|bad metadata \\w+|repair VG metadata|Checksum error|[Mm]etadata(?: location)?) on (/\\S+) (?:at|in|with) ",
        "(?:[Ss]canning|reading) (/\\S+) mda\\d failed",
        "(?:metadata summary|invalid metadata text) from (/\\S+) "),
    /// A device whose copy of its group's metadata, or whose header, is old.
    STALE(
        "ignoring metadata seqno \\d+ on (\\S+) for",
        "PV (\\S+) in VG \\S+ is (?:using an old PV header|missing the used flag)",
        "has unused reappeared PV (\\S+) "),
    /// A device that is back, and still marked as missing.
    RETURNED("VG \\S+ was missing PV (/\\S+) "),
    /// A reappeared device that was removed from its volume group while missing.
    OUTDATED("outdated PV (\\S+) seqno"),
    /// A device that belongs to a group of which no metadata are found.
    ORPHANED("PV (\\S+) is marked in use but no VG"),
    /// A device that is smaller than it was when it became a physical volume.
    SHRUNK("Device (\\S+) has size of \\d+ sectors which is smaller"),
    /// A name that several groups have.
    DUPLICATE_GROUP_NAME("VG name (\\S+) is used by VGs"),
    /// A missing device of the devices file, by its last known name.
    NOT_FOUND("Devices file .*last seen on (\\S+) not found"),
    /// The full text of an unrecognized message.
    OTHER("(.+)");

    @SuppressWarnings("ImmutableEnumChecker") // Stream.toList cannot be changed
    private final List<Pattern> patterns;

    Kind(String... patterns) {
      this.patterns = Stream.of(patterns).map(Pattern::compile).toList();
    }
  }

  /// Lines that accompany a known warning or repeat the report's fields.
  private static final Pattern REDUNDANT =
      Pattern.compile(
          String.join(
              "|",
              "prefers device",
              "Fix duplicate VG names",
              "Inconsistent metadata found",
              "See vgck",
              "might need repairing",
              "was previously updated while PV",
              "is missing PV",
              "Couldn't find device with uuid",
              "Couldn't find all devices for LV",
              "have changed sizes"));

  /// Parses messages into distinct warnings, in order.
  public static List<LvmWarning> parseAll(List<String> messages) {
    return messages.stream()
        .filter(REDUNDANT.asPredicate().negate())
        .flatMap(message -> parse(message).stream())
        .distinct()
        .toList();
  }

  private static Optional<LvmWarning> parse(String message) {
    for (var kind : Kind.values()) {
      for (var pattern : kind.patterns) {
        var found = pattern.matcher(message);
        if (found.find()) {
          return Optional.of(
              new LvmWarning(kind, found.group(1), found.groupCount() > 1 ? found.group(2) : ""));
        }
      }
    }
    return Optional.empty();
  }
}
