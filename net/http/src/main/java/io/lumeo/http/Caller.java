package io.lumeo.http;

import java.util.List;

/// The identity behind a request, as the audit log records it.
///
/// @param name the user, or what the token is called
/// @param via how it authenticated
/// @param from the address it came from
/// @param scopes a token's scopes; empty for no limit
public record Caller(String name, Role role, Via via, String from, List<Scope> scopes) {
  /// A caller without scope limits.
  public Caller(String name, Role role, Via via, String from) {
    this(name, role, via, from, List.of());
  }

  /// The credential used.
  public enum Via {
    /// The token that lies in the server's directory, which only its owner can read.
    OWNER,
    /// A token that an administrator made.
    TOKEN,
    /// A session in a browser.
    SESSION,
    /// A TLS client certificate.
    CERTIFICATE,
    /// An IP address that the configuration trusts.
    ADDRESS,
    /// Nothing: what everybody may ask.
    NOBODY
  }

  /// Whether its scopes cover this resource.
  ///
  /// @param resource the names in its path
  public boolean reaches(List<String> resource) {
    return scopes.isEmpty() || scopes.stream().anyMatch(scope -> scope.covers(resource));
  }

  /// An anonymous caller, limited to public resources.
  public static Caller nobody(String from) {
    return new Caller("nobody", Role.VIEWER, Via.NOBODY, from);
  }
}
