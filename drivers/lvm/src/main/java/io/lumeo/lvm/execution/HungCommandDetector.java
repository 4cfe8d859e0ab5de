package io.lumeo.lvm.execution;

import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/// Detects a command that hangs in the kernel, and then blocks changes to the host until it is read
/// successfully, as each would hang too.
public final class HungCommandDetector implements CommandRunner {
  private final CommandRunner commands;

  /// The hung command; empty if there is none.
  private final AtomicReference<String> stuck;

  public HungCommandDetector(CommandRunner commands) {
    this(commands, new AtomicReference<>(""));
  }

  private HungCommandDetector(CommandRunner commands, AtomicReference<String> stuck) {
    this.commands = commands;
    this.stuck = stuck;
  }

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    try {
      return commands.run(command);
    } catch (HostCommandException.Stuck e) {
      stuck.set(command.toString());
      throw e;
    }
  }

  @Override
  public CommandRunner prefetch(List<HostCommand> batch)
      throws HostCommandException, InterruptedException {
    try {
      return new HungCommandDetector(commands.prefetch(batch), stuck);
    } catch (HostCommandException.Stuck e) {
      stuck.set("one of " + batch);
      throw e;
    }
  }

  /// Checks that the host accepts changes.
  ///
  /// @throws Unavailable if a command is hung
  public void checkNotStuck() throws Unavailable {
    var hanging = stuck.get();
    if (!hanging.isEmpty()) {
      throw new Unavailable(
          ("cannot change %s: a command is hung in the kernel (%s); check dmsetup info and"
                  + " the kernel log")
              .formatted(host(), hanging));
    }
  }

  /// Resets the detector after the host was read successfully.
  public void reset() {
    stuck.set("");
  }
}
