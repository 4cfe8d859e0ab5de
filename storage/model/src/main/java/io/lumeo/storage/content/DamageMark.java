package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A damaged range of a volume, recorded as one of its tags. Snapshots inherit it. Its fingerprints
/// let a later scrub tell whether the damage is still there, even if the snapshot in which it was
/// found is gone.
///
/// @param damaged the [fingerprint][DataChecksums#fingerprint] of the damaged content
/// @param good that of the content in the backup, or [#UNKNOWN]
public record DamageMark(VolumeRange range, String damaged, String good) {
  /// The backup's data was unavailable, so the damage is only known to be in or near the range.
  public static final String UNKNOWN = "unknown";

  /// Marks a snapshot whose difference from its backups has been accepted. It is no longer compared
  /// with them, and no backup starts from it.
  public static final String ACCEPTED = "lumeo.damage-accepted";

  private static final String DAMAGED = "lumeo.damaged=";
  private static final String HEALED = "lumeo.healed=";
  private static final Pattern VALUE =
      Pattern.compile("(\\d{1,18})\\+([1-9]\\d{0,4}):(\\w+):(\\w+)");
  private static final int MAX_SHOWN = 4;

  /// The known damage of a volume.
  public static List<DamageMark> in(Collection<String> tags) {
    return parse(DAMAGED, tags);
  }

  /// The damage that a snapshot had before a repair. A backup that was made meanwhile contains it.
  public static List<DamageMark> healedIn(Collection<String> tags) {
    return parse(HEALED, tags);
  }

  /// Checks that a volume's content may be passed on.
  ///
  /// @param action what is refused: `clone`
  /// @throws StorageException.Damaged if it has known damage
  public static void checkIntact(Message action, String name, Collection<String> tags)
      throws StorageException.Damaged {
    var marks = in(tags);
    if (!marks.isEmpty()) {
      throw refusal(action, name, ranges(marks));
    }
  }

  /// The error of [#checkIntact].
  public static StorageException.Damaged refusal(
      Message action, String name, List<VolumeRange> ranges) {
    return new StorageException.Damaged(
        Message.of("cannot %s %s: its data is damaged at %s", action, name, describe(ranges)),
        RemedyAction.SCRUB_POOL
            .of()
            .withInstruction(
                "'{command}' checks it again, and shows how to repair or accept the damage"));
  }

  /// The marked ranges, merged and in ascending order.
  public static List<VolumeRange> ranges(Collection<DamageMark> marks) {
    return marks.stream().map(mark -> List.of(mark.range())).reduce(List.of(), VolumeRange::union);
  }

  /// Formats the first ranges for a sentence: `bytes 512-1023, 4096-8191`.
  public static Message describe(List<VolumeRange> ranges) {
    var shown =
        ranges.stream()
            .limit(MAX_SHOWN)
            .map(range -> range.offset() + "-" + (range.end() - 1))
            .collect(Collectors.joining(", "));
    int others = ranges.size() - MAX_SHOWN;
    return others <= 0
        ? Message.of("bytes %s", shown)
        : Message.of(
            others == 1 ? "bytes %s and %d other range" : "bytes %s and %d other ranges",
            shown,
            others);
  }

  /// The tag for [#in].
  public String tag() {
    return DAMAGED + value();
  }

  /// The tag for [#healedIn].
  public String healedTag() {
    return HEALED + value();
  }

  /// Whether content with this fingerprint is free of the damage. If several sectors merely differ,
  /// a write may have replaced only some of them.
  public boolean isResolvedBy(String current) {
    return !current.equals(damaged)
        && !current.equals(DataChecksums.UNREADABLE)
        && (current.equals(good)
            || range.lengthBytes() == UnitFormat.SECTOR_BYTES
            || damaged.equals(DataChecksums.UNREADABLE));
  }

  private String value() {
    return range.offset() + "+" + range.lengthBytes() + ":" + damaged + ":" + good;
  }

  private static List<DamageMark> parse(String key, Collection<String> tags) {
    return tags.stream()
        .filter(tag -> tag.startsWith(key))
        .map(tag -> VALUE.matcher(tag.substring(key.length())))
        .filter(Matcher::matches)
        .map(value ->
            new DamageMark(
                new VolumeRange(Long.parseLong(value.group(1)), Long.parseLong(value.group(2))),
                value.group(3),
                value.group(4)))
        .toList();
  }
}
