package io.lumeo.http;

import java.util.List;

/// The identity behind a request, as the audit log records it.
///
/// @param name the user or token name
/// @param via the authentication method
/// @param from the client's address
/// @param scopes a token's scopes; empty for no limit
public record CallerIdentity(
    String name, UserRole role, AuthMethod via, String from, List<TokenScope> scopes) {
  /// A caller without scope limits.
  public CallerIdentity(String name, UserRole role, AuthMethod via, String from) {
    this(name, role, via, from, List.of());
  }

  /// The type of credential used.
  public enum AuthMethod {
    /// The token file in the server's directory, which only its owner can read.
    OWNER,
    /// A token that an administrator created.
    TOKEN,
    /// A browser session.
    SESSION,
    /// A TLS client certificate.
    CERTIFICATE,
    /// An IP address that the configuration trusts.
    ADDRESS,
    /// No credential; limited to public resources.
    ANONYMOUS
  }

  /// Returns whether the caller's scopes cover a resource.
  ///
  /// @param resource the segments of its path
  public boolean canAccess(List<String> resource) {
    return scopes.isEmpty() || scopes.stream().anyMatch(scope -> scope.covers(resource));
  }

  /// An anonymous caller, limited to public resources.
  public static CallerIdentity anonymous(String from) {
    return new CallerIdentity("anonymous", UserRole.VIEWER, AuthMethod.ANONYMOUS, from);
  }
}
