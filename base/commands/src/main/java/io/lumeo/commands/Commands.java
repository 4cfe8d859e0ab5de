package io.lumeo.commands;

import java.util.List;

/// Runs programs on one host. It is the only access to a host, so a remote host, a test kernel and
/// a scripted fake are interchangeable.
///
/// Every command gets a clean environment and no other: `PATH` with the administrator's
/// directories, `LC_ALL=C`, `TZ=UTC`, `LVM_SUPPRESS_FD_WARNINGS=1` and its own variables. Its input
/// is closed unless it brings one, so that nothing can wait for an answer at a prompt.
///
/// Implementations are thread-safe, and calls run concurrently.
public interface Commands {

  /// The host that commands run on, for messages.
  String host();

  /// Runs a command to its end. Any exit status is returned: the caller decides what is a failure.
  ///
  /// @throws CommandFailure if it has no exit status, each case with its type
  /// @throws InterruptedException if the thread is interrupted; the command and all that it started
  ///   are ended first
  CommandResult run(Command command) throws CommandFailure, InterruptedException;

  /// Prefetches independent commands. Where each would cost a round trip or a `sudo`, they run now
  /// as one batch, and the returned instance serves their results.
  ///
  /// @throws CommandFailure if the host cannot be asked at all
  default Commands ahead(List<Command> commands) throws CommandFailure, InterruptedException {
    return this;
  }
}
