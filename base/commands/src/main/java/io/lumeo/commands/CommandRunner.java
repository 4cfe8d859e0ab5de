package io.lumeo.commands;

import java.util.List;

/// Runs programs on one host. It is the only access to a host, so a remote host, a test kernel and
/// a scripted fake are interchangeable.
///
/// Every command gets a clean environment: a `PATH` that includes the sbin directories, `LC_ALL=C`,
/// `TZ=UTC`, `LVM_SUPPRESS_FD_WARNINGS=1` and its own variables. Stdin is closed unless the command
/// supplies input, so it cannot hang at a prompt.
///
/// Implementations are thread-safe, and calls run concurrently.
public interface CommandRunner {

  /// The host that commands run on, for messages.
  String host();

  /// Runs a command to completion. Any exit status is returned; the caller decides which ones are
  /// failures.
  ///
  /// @throws HostCommandException if the command cannot be started, times out, or the host is
  ///   unreachable
  /// @throws InterruptedException if the thread is interrupted; the command and its descendants are
  ///   terminated first
  CommandResult run(HostCommand command) throws HostCommandException, InterruptedException;

  /// Prefetches independent commands. Where each would cost a round trip or a `sudo`, they run now
  /// as one batch, and the returned instance serves their results.
  ///
  /// @throws HostCommandException if the batch cannot be run
  default CommandRunner prefetch(List<HostCommand> commands)
      throws HostCommandException, InterruptedException {
    return this;
  }
}
