package io.lumeo.rest;

/// The body of a password change; it needs the old password.
public record PasswordChange(String currentPassword, String password) {
  /// Never the passwords: records end up in logs.
  @Override
  public String toString() {
    return "PasswordChange[]";
  }
}
