package io.lumeo.lvm;

import io.lumeo.commands.FileSystemFreeze;
import io.lumeo.storage.Change;
import io.lumeo.storage.Draft;
import io.lumeo.storage.Plan;
import io.lumeo.storage.Words;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Builder of a plan. Texts are [String#formatted] format strings.
@SuppressWarnings("AnnotateFormatMethod")
final class PlanBuilder {
  private final String system;
  private final PlanContext context;
  private final Change change;
  private final List<String> preconditions = new ArrayList<>();
  private final List<Step> steps = new ArrayList<>();
  private final List<String> expected = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final SortedSet<String> volumes = new TreeSet<>();

  PlanBuilder(String system, PlanContext context, Change change) {
    this.system = system;
    this.context = context;
    this.change = change;
  }

  PlanBuilder touching(VolumeRow volume) {
    volumes.add(volume.uuid());
    return this;
  }

  PlanBuilder precondition(String words, Object... values) {
    preconditions.add(words.formatted(values));
    return this;
  }

  PlanBuilder expect(String words, Object... values) {
    expected.add(words.formatted(values));
    return this;
  }

  PlanBuilder note(String words, Object... values) {
    notes.add(words.formatted(values));
    return this;
  }

  PlanBuilder step(Step step) {
    steps.add(step);
    for (var condition : step.requires()) {
      if (!preconditions.contains(condition.words())) {
        preconditions.add(condition.words());
      }
    }
    return this;
  }

  /// Adds an `lvcreate` step that runs while the file systems of [LayeredMounts] are frozen.
  PlanBuilder frozenStep(Step creation) {
    var mounts = context.inputs().layeredMounts();
    var arguments = new ArrayList<>(creation.arguments());
    // LVM would block while it writes its own backup to a frozen /etc/lvm.
    boolean defersBackup = mounts.stream().anyMatch(Path.of("/etc/lvm")::startsWith);
    if (defersBackup) {
      arguments.add(arguments.indexOf("-s"), "-An");
    }
    mounts.forEach(
        mount -> note("%s is frozen while the snapshot is taken", Words.printable(mount)));
    step(creation.running(FileSystemFreeze.around(mounts, arguments)));
    return defersBackup
        ? step(
            Step.harmless(
                "renew LVM's backup of " + context.groupName(),
                LvmCommand.of("vgcfgbackup", context.groupName())))
        : this;
  }

  /// Adds steps that back up the group's metadata to Lumeo's backup folder, under a [BackupName].
  PlanBuilder backUp() {
    var folder = context.rules().backupFolder().toString();
    var file = folder + "/" + backupName().fileName();
    return step(Step.harmless(
            "make the folder for backups", List.of("mkdir", "-p", "-m", "700", folder)))
        .step(Step.backUp(context.groupName(), file));
  }

  BackupName backupName() {
    return new BackupName(
        context.groupName(), context.group().group().sequence(), change.kind(), context.id());
  }

  /// An empty plan: the state is as wanted.
  Draft<Step> alreadySo(String why) {
    steps.clear();
    expected.clear();
    notes.add(why);
    return build();
  }

  Draft<Step> build() {
    return new Draft<>(
        new Plan(
            context.id().text(),
            system,
            change,
            context.groupUuid(),
            context.group().group().sequence(),
            List.copyOf(preconditions),
            steps.stream().map(Step::shown).toList(),
            List.copyOf(expected),
            List.copyOf(notes)),
        volumes,
        steps);
  }
}
