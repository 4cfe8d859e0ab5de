package io.lumeo.cli.lvm;

import io.lumeo.cli.Entry;
import io.lumeo.cli.storage.StorageSession;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/// `lumeo lvm …`: the verbs that only LVM has.
public final class LvmCommands {
  private LvmCommands() {}

  /// Its entry. Where no system is named it means this host's LVM, also in a pool's folder.
  public static Entry entry(StorageSession session) {
    return new Entry(
        "lvm",
        "Do what only LVM has: activation, groups, thin pools, maintenance.",
        () -> lvm(session.defaultingTo("local")));
  }

  private static CommandSpec lvm(StorageSession session) {
    var lvm = CommandSpec.forAnnotatedObject(new Lvm());
    lvm.addSubcommand("snapshot", described(new SnapshotVerbs(session)));
    lvm.addSubcommand("volume", described(new VolumeVerbs(session)));
    lvm.addSubcommand("pool", described(new PoolVerbs(session)));
    lvm.addSubcommand("group", described(new GroupVerbs(session)));
    lvm.addSubcommand("maintain", described(new MaintenanceVerbs(session)));
    return lvm;
  }

  private static CommandSpec described(Object verbs) {
    return CommandSpec.forAnnotatedObject(verbs);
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
