package io.lumeo.storage.naming;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.util.Collection;
import java.util.Optional;

/// The tags of replicas, which are the copies of another system's volume.
public final class ReplicaTags {
  /// Marks a copy that a failback has made only in order to return its content to the original.
  public static final String FAILBACK_COPY = "lumeo.failback-copy";

  private static final String FORMER_NAME = "lumeo.former-name=";
  private static final String RECEIVED = "lumeo.received=";
  private static final String PROMOTED = "lumeo.promoted=";

  private ReplicaTags() {}

  /// The tag of a copy that a sender has added with a restricted key. Only the receiver sets it.
  public static String received(String sender) {
    return RECEIVED + sender;
  }

  /// The sender in the tag of [#received].
  public static Optional<String> senderIn(Collection<String> tags) {
    return VolumeTags.valueOf(RECEIVED, tags);
  }

  /// The tag of a volume that stands in for the one with this UUID on another system.
  public static String promoted(String original) {
    return PROMOTED + original;
  }

  /// The UUID in the tag of [#promoted].
  public static Optional<String> originalIn(Collection<String> tags) {
    return VolumeTags.valueOf(PROMOTED, tags);
  }

  /// The tag that a failback sets before it renames a volume.
  public static String formerName(String name) {
    return FORMER_NAME + name;
  }

  /// The name in the tag of [#formerName].
  public static Optional<String> formerNameIn(Collection<String> tags) {
    return VolumeTags.valueOf(FORMER_NAME, tags);
  }

  /// The volume that stands in for the one with this UUID, if there is one outside the trash.
  public static Optional<Volume> promotedFor(String original, Inventory inventory) {
    return inventory.volumes().stream()
        .filter(volume -> volume.tags().contains(promoted(original)))
        .filter(volume -> !VolumeTags.isInTrash(volume.tags()))
        .findFirst();
  }

  /// Checks that a system may get another copy of a volume. While both machines use the volume, the
  /// failure is the alert on the source, which also keeps the base for failing back.
  ///
  /// @throws StorageException.Refused if its replica there has been promoted
  public static void checkNotPromoted(String original, Inventory target)
      throws StorageException.Refused {
    var promoted = promotedFor(original, target);
    if (promoted.isPresent()) {
      throw new StorageException.Refused(
          "the volume's replica was promoted to '%s' on the destination, so the two may differ now; fail back from there, or delete that volume"
              .formatted(promoted.get().name()));
    }
  }
}
