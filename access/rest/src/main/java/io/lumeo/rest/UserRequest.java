package io.lumeo.rest;

import io.lumeo.accounts.Role;

/// A new user.
public record UserRequest(String name, Role role, String password) {
  /// Never the password: records end up in logs.
  @Override
  public String toString() {
    return "UserRequest[%s, %s]".formatted(name, role);
  }
}
