package io.lumeo.accounts;

import io.lumeo.http.UserRole;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Maps an OpenID provider's groups to roles.
public record GroupRoleMapping(Map<UserRole, List<String>> groups) {

  /// The highest role that any of these groups has.
  public Optional<UserRole> highestRole(Collection<String> memberships) {
    return Arrays.stream(UserRole.values())
        .sorted(Comparator.reverseOrder())
        .filter(role -> !Collections.disjoint(groups.getOrDefault(role, List.of()), memberships))
        .findFirst();
  }
}
