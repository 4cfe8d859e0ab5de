package io.lumeo.changes;

/// The actor, source and reason of a change.
///
/// @param actor the user or policy as named in the audit log: `uid:0`, `policy:databases`
/// @param source the origin of the request: `schedule`, `local`, an address
/// @param reason the prefix of its audit messages
public record ChangeAuthor(String actor, String source, String reason) {
  /// Whether an actor of the audit log is a local user, such as `uid:0`.
  public static boolean isLocalUser(String actor) {
    return actor.matches("uid:\\d{1,10}");
  }

  /// The author of a manual change.
  ///
  /// @param name the user's display name
  public static ChangeAuthor manual(String actor, String name, String source) {
    return new ChangeAuthor(actor, source, "requested by " + name);
  }
}
