package io.lumeo.lvm.report;

import io.lumeo.common.text.UnitFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Reads the lines of `dmsetup status`, by token and not by column: the kernel's documents and the
/// kernel disagree about the order of the last ones.
///
/// ```
/// vg-pool-tpool: 0 819200 thin-pool 2 112/1024 0/6400 - rw discard_passdown queue_if_no_space - 256
/// ```
public final class DmStatusParser {
  private static final Pattern SPACES = Pattern.compile("\\s+");

  private DmStatusParser() {}

  /// Returns the status of each device by name. With several targets, the first that is not `Other`
  /// is used.
  public static Map<String, DmTargetStatus> parse(String output) {
    var found = new LinkedHashMap<String, DmTargetStatus>();
    for (var line : output.lines().toList()) {
      int colon = line.indexOf(": ");
      if (colon > 0) {
        parseLine(line.substring(colon + 2))
            .ifPresent(status ->
                found.merge(line.substring(0, colon), status, DmStatusParser::moreSpecific));
      }
    }
    return found;
  }

  private static DmTargetStatus moreSpecific(DmTargetStatus first, DmTargetStatus next) {
    return first instanceof DmTargetStatus.Other ? next : first;
  }

  /// `<start> <length> <target> <status…>`, in sectors.
  public static Optional<DmTargetStatus> parseLine(String line) {
    var tokens = List.of(SPACES.split(line.strip()));
    if (tokens.size() < 3) {
      return Optional.empty();
    }
    var target = tokens.get(2);
    var rest = tokens.subList(3, tokens.size());
    try {
      return Optional.of(status(target, rest));
    } catch (NumberFormatException | IndexOutOfBoundsException unknownForm) {
      return Optional.of(new DmTargetStatus.Other(target, String.join(" ", rest)));
    }
  }

  private static DmTargetStatus status(String target, List<String> tokens) {
    var first = tokens.isEmpty() ? "" : tokens.getFirst();
    boolean failed = first.equals("Fail") || first.equals("Error");
    return switch (target) {
      case "thin-pool" -> failed ? new DmTargetStatus.Failed(first) : pool(tokens);
      case "thin" -> failed ? new DmTargetStatus.Failed(first) : thin(first);
      case "snapshot", "snapshot-merge" -> snapshot(tokens);
      case "error" -> new DmTargetStatus.Failed("error");
      default -> new DmTargetStatus.Other(target, String.join(" ", tokens));
    };
  }

  private static DmTargetStatus pool(List<String> tokens) {
    var metadata = Fraction.parse(tokens.get(1));
    var data = Fraction.parse(tokens.get(2));

    return new DmTargetStatus.ThinPool(
        Long.parseLong(tokens.get(0)),
        metadata.used(),
        metadata.total(),
        data.used(),
        data.total(),
        !tokens.get(3).equals("-"),
        Set.copyOf(tokens.subList(4, tokens.size())),
        false);
  }

  private static DmTargetStatus thin(String mapped) {
    return new DmTargetStatus.Thin(Long.parseLong(mapped) * UnitFormat.SECTOR_BYTES);
  }

  /// `<used>/<total> <metadata>`, or words: `Invalid`, `Overflow`, `Merge failed`, `Unknown`.
  private static DmTargetStatus snapshot(List<String> tokens) {
    if (!tokens.getFirst().contains("/")) {
      return new DmTargetStatus.InvalidSnapshot(String.join(" ", tokens));
    }
    var store = Fraction.parse(tokens.getFirst());
    return new DmTargetStatus.Snapshot(
        store.used() * UnitFormat.SECTOR_BYTES,
        store.total() * UnitFormat.SECTOR_BYTES,
        Long.parseLong(tokens.get(1)) * UnitFormat.SECTOR_BYTES);
  }

  /// `112/1024`.
  private record Fraction(long used, long total) {
    static Fraction parse(String text) {
      int slash = text.indexOf('/');
      return new Fraction(
          Long.parseLong(text.substring(0, slash)), Long.parseLong(text.substring(slash + 1)));
    }
  }
}
