package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Lumeo's metadata for one image or snapshot. Ceph's snapshots have no metadata, and image
/// metadata costs a process per image and is inherited by clones. All labels of a namespace are
/// therefore stored in the omap of one object, keyed by Ceph's ids.
///
/// @param uuid null to derive it from the ids. A copy keeps its uuid when it moves from the
///   receiving image to a snapshot
/// @param name the name of an incoming copy, which differs from its image's; otherwise null
/// @param hidden whether the image exists only to hold its snapshots
record RbdVolumeLabel(
    SortedSet<String> tags,
    @Nullable String uuid,
    @Nullable String name,
    @Nullable Instant createdAt,
    boolean hidden) {
  static final String OBJECT = "lumeo_labels";

  /// The label of a volume that Lumeo has never changed.
  static final RbdVolumeLabel NONE =
      new RbdVolumeLabel(Collections.emptySortedSet(), null, null, null, false);

  private static final Pattern LENGTH = Pattern.compile("value \\((\\d{1,6}) bytes\\) :");
  private static final Pattern ROW =
      Pattern.compile("([0-9a-f]{8})((?: {1,2}[0-9a-f]{2}){0,16})(?: +\\|.*)?");
  private static final int ROW_BYTES = 16;

  RbdVolumeLabel withTags(SortedSet<String> newTags) {
    return new RbdVolumeLabel(newTags, uuid, name, createdAt, hidden);
  }

  /// Returns the label of an image that is kept only for its snapshots.
  ///
  /// @param uuid their origin uuid; null if they are replicated snapshots
  static RbdVolumeLabel forHiddenImage(@Nullable String uuid) {
    return new RbdVolumeLabel(new TreeSet<>(Set.of(VolumeTags.MANAGED)), uuid, null, null, true);
  }

  /// Parses labels by key from `rados listomapvals`, which has no JSON output: a key, a length and
  /// a hex dump in which `*` repeats a row.
  ///
  /// @param damaged receives the keys of unreadable labels. Their volumes count as unmanaged and
  ///   are never removed
  static Map<String, RbdVolumeLabel> parse(String dump, Consumer<String> damaged) {
    var labels = new HashMap<String, RbdVolumeLabel>();
    for (var entry : dump.split("\n\n", -1)) {
      var lines = entry.strip().lines().toList();
      if (!lines.isEmpty()) {
        var key = lines.getFirst();
        parseValue(lines.subList(1, lines.size()))
            .ifPresentOrElse(label -> labels.put(key, label), () -> damaged.accept(key));
      }
    }
    return labels;
  }

  /// Parses one value from `rados getomapval`; empty if it is unreadable.
  static Optional<RbdVolumeLabel> parseValue(List<String> lines) {
    try {
      return fromJson(new String(bytes(lines), UTF_8));
    } catch (IndexOutOfBoundsException _) {
      return Optional.empty();
    }
  }

  /// Returns empty if the JSON is not a label.
  static Optional<RbdVolumeLabel> fromJson(String json) {
    try {
      return Optional.of(
          JsonRecordMapper.fromStoredTree(
              Json.read("a label", json.getBytes(UTF_8)), RbdVolumeLabel.class));
    } catch (InvalidJsonException _) {
      return Optional.empty();
    }
  }

  private static byte[] bytes(List<String> lines) {
    var length = LENGTH.matcher(lines.get(0));
    var bytes = new byte[length.matches() ? Integer.parseInt(length.group(1)) : 0];
    int filled = 0;
    for (var line : lines.subList(1, lines.size())) {
      var row = ROW.matcher(line);
      if (row.matches()) {
        for (int offset = HexFormat.fromHexDigits(row.group(1)); filled < offset; filled++) {
          bytes[filled] = bytes[filled - ROW_BYTES];
        }
        for (byte value : HexFormat.of().parseHex(row.group(2).replace(" ", ""))) {
          bytes[filled++] = value;
        }
      }
    }
    return bytes;
  }
}
