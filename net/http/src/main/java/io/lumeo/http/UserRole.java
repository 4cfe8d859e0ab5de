package io.lumeo.http;

/// A user's role; each includes the rights of those before it.
public enum UserRole {
  /// Can read everything except secrets.
  VIEWER,
  /// Can create, change and delete storage, and run policies.
  OPERATOR,
  /// Can manage access and the server's configuration.
  ADMINISTRATOR;

  /// Returns whether this role has all the rights of `other`.
  public boolean includes(UserRole other) {
    return compareTo(other) >= 0;
  }
}
