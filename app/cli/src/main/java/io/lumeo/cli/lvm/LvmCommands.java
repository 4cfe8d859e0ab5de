package io.lumeo.cli.lvm;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Entry;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/// `lumeo lvm …`: the verbs that only LVM has.
public final class LvmCommands {
  private LvmCommands() {}

  /// Its entry. Where no system is named it means this host's LVM, also in a pool's directory.
  public static Entry entry(CliSession session) {
    return new Entry(
        "lvm",
        "Do what only LVM has: activation, groups, thin pools, maintenance.",
        () -> lvm(session));
  }

  private static CommandSpec lvm(CliSession session) {
    var lvm = CommandSpec.forAnnotatedObject(new Lvm());
    var verbs = new LvmSession(session);
    for (var group :
        List.of(
            new SnapshotVerbs(verbs),
            new VolumeVerbs(verbs),
            new PoolVerbs(verbs),
            new GroupVerbs(verbs),
            new MaintenanceVerbs(verbs))) {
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
        "Volumes are named [SYSTEM:]GROUP/NAME; 'lumeo volume', 'snapshot', 'pool' and 'trash' do the rest. Each command makes a plan and does it; --dry-run prints the"
            + " plan with the exact commands and what would take them back."
      })
  private static final class Lvm {}
}
