package io.lumeo.storage.naming;

import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import java.util.Collection;
import java.util.List;

/// The tags in which an NBD server records the machines that have attached a volume. A value has
/// the form `ID:MACHINE:rw:CLIENT@HOST`, or `ro` for a read-only attachment.
public final class RemoteAttachmentTags {
  private static final String PREFIX = "lumeo.attached-by=";

  private RemoteAttachmentTags() {}

  /// The tags with these values.
  public static List<String> of(Collection<String> values) {
    return values.stream().map(value -> PREFIX + value).toList();
  }

  /// The values among a volume's tags.
  public static List<String> valuesIn(Collection<String> tags) {
    return tags.stream()
        .filter(tag -> tag.startsWith(PREFIX))
        .map(tag -> tag.substring(PREFIX.length()))
        .toList();
  }

  /// Describes each attachment: `web@host1`, or `web@host1 (read-only)`.
  public static List<String> ownersIn(Collection<String> tags) {
    return valuesIn(tags).stream()
        .map(value ->
            value.substring(value.lastIndexOf(':') + 1)
                + (value.contains(":ro:") ? " (read-only)" : ""))
        .toList();
  }

  /// Checks that no other machine has attached a volume, whether or not it is connected now.
  ///
  /// @throws StorageSystemException.Busy if one has
  public static void checkNone(String name, Collection<String> tags)
      throws StorageSystemException.Busy {
    var owners = ownersIn(tags);
    if (!owners.isEmpty()) {
      throw new StorageSystemException.Busy(
          "'%s' is attached by %s".formatted(name, String.join(", ", owners)),
          RemedyAction.DETACH_VOLUME
              .of(name)
              .withInstruction(
                  "unmount it there; if that machine is down, run '{command} --force'"));
    }
  }
}
