package io.lumeo.lvm.execution;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import io.lumeo.storage.StorageFailure.Unreachable;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/// Detects a command that hangs in the kernel, and then blocks changes to the host until it is read
/// successfully, as each would hang too.
public final class HangDetector implements Commands {
  private final Commands commands;

  /// The command that hangs; empty while none does.
  private final AtomicReference<String> stuck;

  public HangDetector(Commands commands) {
    this(commands, new AtomicReference<>(""));
  }

  private HangDetector(Commands commands, AtomicReference<String> stuck) {
    this.commands = commands;
    this.stuck = stuck;
  }

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    try {
      return commands.run(command);
    } catch (CommandFailure.Stuck e) {
      stuck.set(command.toString());
      throw e;
    }
  }

  @Override
  public Commands ahead(List<Command> batch) throws CommandFailure, InterruptedException {
    try {
      return new HangDetector(commands.ahead(batch), stuck);
    } catch (CommandFailure.Stuck e) {
      stuck.set("one of " + batch);
      throw e;
    }
  }

  /// Refuses if a command hangs.
  public void checkNotStuck() throws Unreachable {
    var hanging = stuck.get();
    if (!hanging.isEmpty()) {
      throw new Unreachable(
          "%s takes no changes since a command hangs in its kernel (%s); look at dmsetup info and the kernel's log"
              .formatted(host(), hanging));
    }
  }

  /// Resets the detector after the host was read successfully.
  public void reset() {
    stuck.set("");
  }
}
