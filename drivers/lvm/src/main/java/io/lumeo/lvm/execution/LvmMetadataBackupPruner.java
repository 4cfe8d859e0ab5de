package io.lumeo.lvm.execution;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Deletes expired metadata backups, at most once an hour. The last run is recorded in a marker
/// file, since each CLI command is a new process.
///
/// @param markerDirectory holds one marker file per volume group
public record LvmMetadataBackupPruner(
    HostCommandRunner host, LvmDriverConfig rules, Path markerDirectory, InstantSource clock) {
  private static final Duration PRUNE_INTERVAL = Duration.ofHours(1);

  /// Prunes, and adds the result to a change's outcome. A failure to prune does not fail the
  /// change.
  public PlanOutcome pruneAfter(PlanOutcome outcome, VolumeGroupRow group) {
    try {
      var marker = markerDirectory.resolve(group.uuid());
      if (isFresh(marker)) {
        return outcome;
      }
      StateFileWriter.write(marker, "");
      Files.getFileAttributeView(marker, BasicFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
          .setTimes(FileTime.from(clock.instant()), null, null);
      int removed = remove(group.name());
      return removed == 0
          ? outcome
          : outcome.withEffect("%d old backups of %s removed".formatted(removed, group.name()));
    } catch (IOException e) {
      return outcome.withEffect("cannot remove old backups: " + e.getMessage());
    }
  }

  private boolean isFresh(Path marker) throws IOException {
    if (!Files.exists(marker)) {
      return false;
    }
    var now = clock.instant();
    var last = Files.getLastModifiedTime(marker).toInstant();
    return !now.isBefore(last) && now.isBefore(last.plus(PRUNE_INTERVAL));
  }

  private int remove(String group) throws StorageException {
    var directory = rules.backupDirectory();
    var listed = host.run(HostCommand.of("ls", "-1", "--", directory.toString()));
    var old =
        LvmMetadataBackupName.expired(
            listed.stdout().lines().toList(),
            group,
            rules.backupsKept(),
            rules.backupDays(),
            clock.instant());
    if (!old.isEmpty()) {
      var remove = new ArrayList<>(List.of("rm", "-f", "--"));
      old.forEach(file -> remove.add(directory.resolve(file).toString()));
      host.expectSuccess(HostCommand.of(remove));
    }
    return old.size();
  }
}
