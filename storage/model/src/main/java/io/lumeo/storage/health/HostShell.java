package io.lumeo.storage.health;

import io.lumeo.common.text.Words;

/// How a person runs a program on the host that has the storage, from the machine that Lumeo runs
/// on.
///
/// @param destination as one gives it to ssh; empty for this machine
/// @param sudo whether programs need `sudo` at that destination
public record HostShell(String destination, boolean sudo) {
  /// This machine.
  public static final HostShell LOCAL = new HostShell("", false);

  /// The line to paste for a command line, which may be a pipeline.
  public String line(String command) {
    if (destination.isEmpty()) {
      return command;
    }
    var remote = sudo ? String.join(" ", "sudo", command) : command;
    return String.join(" ", "ssh", Words.quoted(destination), Words.quoted(remote));
  }
}
