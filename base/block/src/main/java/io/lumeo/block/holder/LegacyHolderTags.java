package io.lumeo.block.holder;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads the tags in which release 0.2.0 recorded remote attachments and Kubernetes nodes. They
/// remain in the catalogs, logs and backups that it wrote.
public final class LegacyHolderTags {
  /// Precedes `ID:MACHINE:rw:CLIENT@HOST`, or `ro` for a reader.
  private static final String ATTACHED_BY = "lumeo.attached-by=";

  /// Precedes the name of the only gateway that may serve a volume.
  public static final String ATTACHED_TO = "lumeo.attached-to=";

  private static final String PUBLICATION = "lumeo.attachment=";
  private static final Pattern ATTACHMENT =
      Pattern.compile("([\\w-]{1,36}):([\\w-]{1,36}):(rw|ro):(?:([\\w.-]+)@)?([\\w.-]+)");

  private LegacyHolderTags() {}

  /// Parses what follows [#ATTACHED_BY].
  static Optional<VolumeHolder> parse(String value) {
    return Optional.of(ATTACHMENT.matcher(value))
        .filter(Matcher::matches)
        .map(parts ->
            new VolumeHolder.RemoteAttachment(
                parts.group(1),
                parts.group(3).equals("rw")
                    ? VolumeHolder.Access.WRITER
                    : VolumeHolder.Access.READER,
                Objects.requireNonNullElse(parts.group(4), ""),
                parts.group(5),
                parts.group(2),
                null,
                "",
                HolderRequest.UNSUPPORTED));
  }

  /// Whether a tag records a holder.
  public static boolean isHolder(String tag) {
    return tag.startsWith(ATTACHED_BY) || tag.startsWith(PUBLICATION);
  }

  /// The rest of each tag with a prefix.
  private static List<String> values(String prefix, Collection<String> tags) {
    return tags.stream()
        .filter(tag -> tag.startsWith(prefix))
        .map(tag -> tag.substring(prefix.length()))
        .toList();
  }

  /// The holders in a volume's tags.
  public static List<VolumeHolder> in(Collection<String> tags) {
    return tags.stream()
        .filter(LegacyHolderTags::isHolder)
        .flatMap(tag -> holderOf(tag, tags).stream())
        .toList();
  }

  /// Returns the tags without those of holders other than `kept`.
  public static SortedSet<String> retain(Collection<String> tags, List<VolumeHolder> kept) {
    var rest = new TreeSet<>(tags);
    for (var tag : tags) {
      if (isHolder(tag) && holderOf(tag, tags).filter(kept::contains).isEmpty()) {
        rest.removeIf(
            it -> it.equals(tag) || (tag.startsWith(PUBLICATION) && it.startsWith(ATTACHED_TO)));
      }
    }
    return Collections.unmodifiableSortedSet(rest);
  }

  private static Optional<VolumeHolder> holderOf(String tag, Collection<String> tags) {
    var value = tag.substring(tag.indexOf('=') + 1);
    return tag.startsWith(ATTACHED_BY)
        ? parse(value)
        : values(ATTACHED_TO, tags).stream()
            .filter(node -> !node.equals("none"))
            .findFirst()
            .map(node -> new VolumeHolder.KubernetesNode(value, node));
  }
}
