package io.lumeo.testing.rig;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs a command in a private mount namespace without other tests' mounts. A copied mount would
/// keep its device busy for the namespace's lifetime, even after the other test unmounts it.
public final class PrivateMountNamespace {
  private static final String LEAVE_TO_OTHERS =
      """
      findmnt --raw --noheadings --output TARGET | grep -E '/(junit|lumeo)-' | grep -vF "$0" | sort -r |
        xargs --no-run-if-empty --delimiter='\\n' umount --lazy
      exec "$@"
      """;

  private PrivateMountNamespace() {}

  /// Returns the command prefix.
  ///
  /// @param more `unshare` options for additional namespaces
  public static List<String> with(String... more) {
    return keeping(Path.of("/nonexistent"), more);
  }

  /// Like [#with], but keeps the mounts in the test's own directory.
  public static List<String> keeping(Path own, String... more) {
    var arguments = new ArrayList<>(List.of("unshare", "--mount"));
    arguments.addAll(List.of(more));
    arguments.addAll(List.of("sh", "-c", LEAVE_TO_OTHERS, own.toString()));
    return List.copyOf(arguments);
  }

  /// The prefix of [#with], quoted for a shell.
  public static String shellPrefix() {
    return String.join(" ", with().stream().map(UserModeLinuxGuest::quoted).toList());
  }
}
