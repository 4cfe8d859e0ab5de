package io.lumeo.buckets;

import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The copies in a bucket, as one look found them.
///
/// @param place the bucket's name for people
/// @param copies oldest first
/// @param unreadable why a manifest cannot be read, by its id
public record BucketContents(
    String place, List<StoredCopy> copies, SortedMap<String, String> unreadable) {
  private static final String LATEST = "@latest";

  /// Finds a copy by `VOLUME@SNAPSHOT`, `VOLUME@latest`, or at least eight digits of its id.
  ///
  /// @throws StorageFailure if that is none, or several
  public StoredCopy find(String name) throws StorageFailure {
    var meant =
        copies.stream()
            .filter(copy ->
                copy.manifest().name().equals(name)
                    || (name.length() >= 8 && copy.id().startsWith(name)))
            .toList();
    if (meant.isEmpty()) {
      meant = latest(name);
    }
    if (meant.isEmpty()) {
      throw new NotFound(
          "%s has no copy %s; 'lumeo bucket list %1$s' shows those it has"
              .formatted(place, Words.printable(name)));
    }
    if (meant.size() > 1) {
      throw new Refused(
          "%s has several copies that %s may mean; name one by its id: %s"
              .formatted(
                  place,
                  name,
                  meant.stream().map(StoredCopy::shortId).collect(Collectors.joining(", "))));
    }
    return meant.getFirst();
  }

  /// The newest copy of each volume with that name: two hosts may share a prefix.
  private List<StoredCopy> latest(String name) throws Refused {
    if (name.endsWith(LATEST) && !unreadable.isEmpty()) {
      throw new Refused(
          "a manifest in %s cannot be read, and may be the latest; name a copy that 'lumeo bucket list %1$s' shows"
              .formatted(place));
    }
    var newest = new TreeMap<String, StoredCopy>();
    for (var copy : copies) {
      if (name.equals(copy.manifest().volume() + LATEST)) {
        newest.put(copy.manifest().volumeUuid(), copy);
      }
    }
    return List.copyOf(newest.values());
  }
}
