package io.lumeo.nbd;

import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies an attachment of a volume on another machine.
///
/// @param id random, and new for each attachment
/// @param machine the same after a reboot
/// @param owner the machine's host name; the server stores it as `CLIENT@HOST`
public record NbdAttachmentId(String id, String machine, boolean writable, String owner) {
  private static final int MAX_NAME_CHARS = 64;
  private static final Pattern TEXT =
      Pattern.compile("([\\w-]{1,36}):([\\w-]{1,36}):(rw|ro):([\\w.@-]{1,129})");

  /// Parses the form of [#toString]; empty if it is malformed.
  public static Optional<NbdAttachmentId> parse(String text) {
    var parts = TEXT.matcher(text);
    return parts.matches()
        ? Optional.of(
            new NbdAttachmentId(
                parts.group(1), parts.group(2), parts.group(3).equals("rw"), parts.group(4)))
        : Optional.empty();
  }

  /// Makes the name of a host or client fit for [#owner].
  public static String sanitize(String name) {
    return name.substring(0, Math.min(name.length(), MAX_NAME_CHARS)).replaceAll("[^\\w.-]", "_");
  }

  /// Adds the authenticated client, so that no client can name the attachment of another.
  public NbdAttachmentId ofClient(String client) {
    return new NbdAttachmentId(id, machine, writable, sanitize(client) + "@" + sanitize(owner));
  }

  /// The client that [#ofClient] has added, or an empty string.
  public String client() {
    return owner.substring(0, Math.max(0, owner.indexOf('@')));
  }

  /// Whether the same client on the same machine has created both.
  public boolean hasSameOrigin(NbdAttachmentId other) {
    return machine.equals(other.machine) && owner.equals(other.owner);
  }

  /// `ID:MACHINE:rw:OWNER`, or with `ro`.
  @Override
  public String toString() {
    return String.join(":", id, machine, writable ? "rw" : "ro", owner);
  }
}
