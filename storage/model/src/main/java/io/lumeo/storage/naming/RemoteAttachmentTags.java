package io.lumeo.storage.naming;

import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The tags in which an NBD server records the machines that have attached a volume. A value has
/// the form `ID:MACHINE:rw:CLIENT@HOST`, or `ro` for a read-only attachment.
public final class RemoteAttachmentTags {
  private static final String PREFIX = "lumeo.attached-by=";
  private static final String READ_ONLY = ":ro:";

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
    return valuesIn(tags).stream().map(RemoteAttachmentTags::owner).toList();
  }

  /// Whether there are attachments among these values, and all are read-only.
  public static boolean areOnlyReaders(List<String> values) {
    return !values.isEmpty() && values.stream().allMatch(it -> it.contains(READ_ONLY));
  }

  /// The tags of the attachments of `CLIENT`, of `CLIENT@HOST`, or of one of the [#ownersIn].
  public static List<String> ofClient(String client, Collection<String> tags) {
    boolean isExact = ownersIn(tags).contains(client);
    var prefix = client + (client.contains("@") ? " " : "@");
    return of(
        valuesIn(tags).stream()
            .filter(it -> isExact ? owner(it).equals(client) : owner(it).startsWith(prefix))
            .toList());
  }

  /// The tags of one machine's attachment.
  ///
  /// @param client as for [#ofClient]; null for any
  /// @throws StorageSystemException if several machines match
  public static List<String> select(String name, Collection<String> tags, @Nullable String client)
      throws StorageSystemException {
    var selected = client == null ? of(valuesIn(tags)) : ofClient(client, tags);
    var owners = new TreeSet<>(ownersIn(selected));
    if (owners.size() > 1) {
      throw new StorageSystemException.InvalidArgument(
          "'%s' is attached by %s; select one with --client"
              .formatted(name, String.join(", ", owners)));
    }
    return selected;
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

  private static String owner(String value) {
    return value.substring(value.lastIndexOf(':') + 1)
        + (value.contains(READ_ONLY) ? " (read-only)" : "");
  }
}
