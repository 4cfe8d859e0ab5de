package io.lumeo.rest;

import io.lumeo.accounts.Role;
import org.jspecify.annotations.Nullable;

/// An update of a user; null fields stay.
///
/// @param disabled whether it is shut out
public record UserChange(
    @Nullable Role role, @Nullable String password, @Nullable Boolean disabled) {
  /// Never the password: records end up in logs.
  @Override
  public String toString() {
    return "UserChange[%s]".formatted(role);
  }
}
