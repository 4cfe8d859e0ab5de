package io.lumeo.pools;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An update of a volume; null fields stay.
///
/// @param name a new name
/// @param sizeBytes a new size; what is beyond a smaller one is discarded
/// @param tags all the tags it is to have, but for those in which Lumeo records what it made and
///   who holds it (`lumeo.…`): they stay
/// @param quotaBytes the most it may map; 0 for no limit
/// @param ownTags whether `tags` has those of Lumeo as well, as Lumeo's own plans say them
/// @param fromBytes the size it had when that was decided: if it has another by now, nothing is
///   changed. So what was to make it larger never makes it smaller
/// @param frozen true to make a snapshot of the volume itself, which nobody writes to any more;
///   there is no way back
public record VolumeChange(
    @Nullable String name,
    @Nullable Long sizeBytes,
    @Nullable List<String> tags,
    @Nullable Long quotaBytes,
    @Nullable Boolean ownTags,
    @Nullable Long fromBytes,
    @Nullable Boolean frozen) {

  /// A change of a volume of whatever size.
  public VolumeChange(
      @Nullable String name,
      @Nullable Long sizeBytes,
      @Nullable List<String> tags,
      @Nullable Long quotaBytes,
      @Nullable Boolean ownTags) {
    this(name, sizeBytes, tags, quotaBytes, ownTags, null, null);
  }

  public static VolumeChange name(String name) {
    return new VolumeChange(name, null, null, null, null);
  }

  /// Sets the name and every tag, those of Lumeo as well, in one write.
  static VolumeChange relabel(String name, Collection<String> tags) {
    return new VolumeChange(name, null, List.copyOf(tags), null, true);
  }

  boolean isRelabel() {
    return name != null && tags != null && equals(relabel(name, tags));
  }

  public static VolumeChange size(long sizeBytes) {
    return new VolumeChange(null, sizeBytes, null, null, null);
  }

  /// Another size than the one that was seen.
  public static VolumeChange size(long fromBytes, long sizeBytes) {
    return new VolumeChange(null, sizeBytes, null, null, null, fromBytes, null);
  }

  /// Makes a snapshot of the volume itself.
  static VolumeChange freeze() {
    return new VolumeChange(null, null, null, null, null, null, true);
  }
}
