package io.lumeo.http;

/// A user's role; each includes the rights of those before it.
public enum Role {
  /// Sees everything but secrets.
  VIEWER,
  /// Makes, changes and deletes storage, and runs policies.
  OPERATOR,
  /// Manages access and the server's configuration.
  ADMINISTRATOR;

  /// Whether who has this role may do what needs `other`.
  public boolean includes(Role other) {
    return compareTo(other) >= 0;
  }
}
