package io.lumeo.agent.change;

/// The actor, source and reason of a change.
///
/// @param actor as the audit record calls people and policies: `uid:0`, `policy:databases`
/// @param source where the request came from: `schedule`, `local`, an address
/// @param reason what its audit lines begin with
public record Author(String actor, String source, String reason) {
  /// A person.
  ///
  /// @param name for people
  public static Author byHand(String actor, String name, String source) {
    return new Author(actor, source, "by hand, by " + name);
  }
}
