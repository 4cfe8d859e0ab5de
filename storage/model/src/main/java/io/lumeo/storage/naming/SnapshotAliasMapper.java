package io.lumeo.storage.naming;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.Sha256;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/// Maps `VOLUME@SNAPSHOT` to a system whose volumes and snapshots share one namespace.
///
/// A snapshot is stored under its own name if that is free. Otherwise it is stored under an
/// [alias][#alias], and a tag maps the alias to the name. The tag applies only to that alias, so a
/// rename with the system's own tools is seen as a rename.
public final class SnapshotAliasMapper {
  /// Followed by `ALIAS/NAME`.
  public static final String TAG = "lumeo.alias=";

  /// Keeps an alias short enough for LVM, however long the name is.
  private static final int MAX_PREFIX_LENGTH = 20;

  private SnapshotAliasMapper() {}

  /// Builds an alias such as `monday+5f3a9c0e`. It depends on the volume's UUID, so the volume can
  /// be renamed.
  public static String alias(String volumeUuid, String name) {
    var hash = Sha256.hex((volumeUuid + "@" + name).getBytes(UTF_8)).substring(0, 8);
    return name.substring(0, Math.min(name.length(), MAX_PREFIX_LENGTH)) + "+" + hash;
  }

  /// The name of the volume or snapshot that is stored with this name and these tags.
  public static String nameOf(String storedName, Collection<String> tags) {
    return storedName.contains("+")
        ? VolumeTags.valueOf(TAG + storedName + "/", tags).orElse(storedName)
        : storedName;
  }

  /// A copy of `tags` for which [#nameOf] maps `storedName` to `name`.
  public static SortedSet<String> tagged(Collection<String> tags, String storedName, String name) {
    var result = new TreeSet<>(tags);
    result.removeIf(tag -> tag.startsWith(TAG));
    if (!storedName.equals(name)) {
      result.add(TAG + storedName + "/" + name);
    }
    return result;
  }
}
