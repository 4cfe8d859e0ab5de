package io.lumeo.storage.naming;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The grants and I/O limits with which a volume is created. Pools, clusters and backups store them
/// among its tags, as release 0.2.0 did.
public record VolumeAccessSettings(List<VolumeGrant> grants, IoLimits ioLimits) {
  /// Settings without grants; null if there is no limit either.
  public static @Nullable VolumeAccessSettings limitedTo(IoLimits limits) {
    return limits.isLimited() ? new VolumeAccessSettings(List.of(), limits) : null;
  }

  /// Decodes them from stored tags.
  public static VolumeAccessSettings decode(Collection<String> tags) {
    return new VolumeAccessSettings(VolumeGrant.in(tags), IoLimitTags.parse(tags));
  }

  /// Whether a tag stores a grant or a limit.
  public static boolean isStoredIn(String tag) {
    return IoLimitTags.isLimit(tag) || VolumeGrant.parse(tag).isPresent();
  }

  /// Checks tags that a user has given.
  ///
  /// @throws StorageException.Refused if one would store a grant or a limit
  public static void requireNoneIn(Collection<String> tags) throws StorageException.Refused {
    if (tags.stream().anyMatch(VolumeAccessSettings::isStoredIn)) {
      throw new StorageException.Refused(
          "grants and I/O limits are not tags; grant, revoke or set them with their own commands");
    }
  }

  /// The tags to store for a volume with these tags and settings.
  public static SortedSet<String> encode(
      Collection<String> tags, @Nullable VolumeAccessSettings access) {
    var all = new TreeSet<>(tags);
    if (access != null) {
      access.grants.forEach(grant -> all.add(grant.tag()));
      all.addAll(IoLimitTags.of(access.ioLimits));
    }
    return all;
  }
}
