package io.lumeo.storage.health;

import io.lumeo.common.text.HumanFormat;

/// Formats command lines that a user can run on Lumeo's machine to execute a program on a storage
/// host.
///
/// @param destination an `ssh` destination; empty for the local machine
/// @param sudo whether programs need `sudo` at that destination
public record HostShell(String destination, boolean sudo) {
  /// This machine.
  public static final HostShell LOCAL = new HostShell("", false);

  /// Wraps a command line, which may be a pipeline, in `ssh` and `sudo` as needed.
  public String wrap(String command) {
    if (destination.isEmpty()) {
      return command;
    }
    var remote = sudo ? String.join(" ", "sudo", command) : command;
    return String.join(
        " ", "ssh", HumanFormat.shellQuote(destination), HumanFormat.shellQuote(remote));
  }
}
