package io.lumeo.cli.lvm;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.SubcommandDefinition;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/// `lumeo lvm`: the LVM-specific commands.
public final class LvmCommands {
  private LvmCommands() {}

  /// Returns the command definition. The default system is this host's LVM, even in a pool
  /// directory.
  public static SubcommandDefinition entry(CliSession session) {
    return new SubcommandDefinition(
        "lvm", "Manage LVM activation, volume groups and thin pools.", () -> lvm(session));
  }

  private static CommandSpec lvm(CliSession session) {
    var lvm = CommandSpec.forAnnotatedObject(new LvmRootCommand());
    var verbs = new LvmCliSession(session);
    for (var group :
        List.of(
            new LvmSnapshotCommands(verbs),
            new LvmVolumeCommands(verbs),
            new LvmThinPoolCommands(verbs),
            new VolumeGroupCommands(verbs),
            new LvmMaintenanceCommands(verbs))) {
      var command = CommandSpec.forAnnotatedObject(group);
      lvm.addSubcommand(command.name(), command);
    }
    return lvm;
  }

  @Command(
      name = "lvm",
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "",
        "Address volumes as [SYSTEM:]GROUP/NAME. For other operations use 'lumeo volume',"
            + " 'snapshot', 'pool' and 'trash'. --dry-run prints the exact LVM commands."
      })
  private static final class LvmRootCommand {}
}
