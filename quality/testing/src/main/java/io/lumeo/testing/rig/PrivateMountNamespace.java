package io.lumeo.testing.rig;

import java.util.ArrayList;
import java.util.List;

/// A mount namespace of its own for a command, without what other tests have mounted: a copied
/// mount keeps its device busy for as long as the namespace lives, whatever the other test
/// unmounts.
public final class PrivateMountNamespace {
  private static final String LEAVE_TO_OTHERS =
      """
      findmnt --raw --noheadings --output TARGET | grep -E '/(junit|lumeo)-' | sort -r |
        xargs --no-run-if-empty --delimiter='\\n' umount --lazy
      exec "$@"
      """;

  private PrivateMountNamespace() {}

  /// The words that go before the command.
  ///
  /// @param more options of `unshare`: further namespaces
  public static List<String> with(String... more) {
    var arguments = new ArrayList<>(List.of("unshare", "--mount"));
    arguments.addAll(List.of(more));
    arguments.addAll(List.of("sh", "-c", LEAVE_TO_OTHERS, "sh"));
    return List.copyOf(arguments);
  }
}
