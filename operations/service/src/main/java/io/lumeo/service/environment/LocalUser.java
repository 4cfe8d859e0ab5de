package io.lumeo.service.environment;

import io.lumeo.block.TrustedDirectory;

/// The person who runs this process: its Unix user, or the one who started it through `sudo`. The
/// audit log names a person in this one way, whether the change came from a command, from the
/// owner's token or from the owner's login link.
///
/// @param name the login name
public record LocalUser(int uid, String name) {
  /// The user of this process.
  public static LocalUser current() {
    return of(EnvironmentVariables.real());
  }

  /// The user of this process, if it had these variables.
  public static LocalUser of(EnvironmentVariables variables) {
    return of(processUid(), variables);
  }

  /// The user of a process. Anyone can set `SUDO_UID`, so it counts only for root.
  public static LocalUser of(int processUid, EnvironmentVariables variables) {
    var sudoUid =
        variables.get("SUDO_UID").filter(uid -> processUid == 0 && uid.matches("\\d{1,9}"));
    return new LocalUser(
        sudoUid.map(Integer::parseInt).orElse(processUid),
        variables.get("SUDO_USER").orElseGet(() -> System.getProperty("user.name", "unknown")));
  }

  /// The user ID whose permissions this process has.
  public static int processUid() {
    return TrustedDirectory.CALLER_UID;
  }

  /// The name in the audit log, such as `uid:0`.
  public String actor() {
    return "uid:" + uid;
  }
}
