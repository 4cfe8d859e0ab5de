package io.lumeo.lvm.execution;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.LvmSettingsReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// The status of LVM's own metadata backup files.
///
/// @param enabled whether LVM writes a backup after each change
/// @param directory holds the latest backup of each volume group
/// @param sequences the sequence number of the latest backup, by volume group name
/// @param archiveDirectory holds older backups
/// @param archivedFiles the number of archived backups
public record LvmBackupStatus(
    boolean enabled,
    String directory,
    Map<String, Long> sequences,
    String archiveDirectory,
    int archivedFiles) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  private static final String SEQUENCE_LINE = "^[[:space:]]*seqno = ";

  /// A line of `grep -H -Z`: directory, file name, NUL, matching line.
  private static final Pattern SEQUENCE =
      Pattern.compile("(?:[^\\x00]*/)?([^/\\x00]+)\\x00\\s*seqno = (\\d{1,18})");

  /// Reads the backup status of a host.
  ///
  /// @throws StorageException if LVM's configuration cannot be read
  public static LvmBackupStatus read(HostCommandRunner host) throws StorageException {
    var settings =
        LvmSettingsReader.parse(
            host.expectSuccess(
                LvmSettingsReader.config(
                    "backup/backup", "backup/backup_dir", "backup/archive_dir")));
    var directory = settings.getOrDefault("backup_dir", "/etc/lvm/backup");
    var archive = settings.getOrDefault("archive_dir", "/etc/lvm/archive");
    boolean enabled = !settings.getOrDefault("backup", "1").equals("0");
    return new LvmBackupStatus(
        enabled, directory, sequences(host, directory), archive, countFiles(host, archive));
  }

  /// A missing directory counts as empty.
  private static Map<String, Long> sequences(HostCommandRunner host, String directory)
      throws StorageException {
    var grep =
        HostCommand.of("grep", "-r", "-H", "-Z", "-s", "-m1", "-E", SEQUENCE_LINE, "--", directory);
    var sequences = new HashMap<String, Long>();
    for (var line : host.run(grep.withTimeout(DEADLINE)).stdout().lines().toList()) {
      var found = SEQUENCE.matcher(line);
      if (found.matches()) {
        sequences.put(found.group(1), Long.parseLong(found.group(2)));
      }
    }
    return sequences;
  }

  private static int countFiles(HostCommandRunner host, String directory) throws StorageException {
    var listed = host.run(HostCommand.of("find", directory, "-name", "*.vg").withTimeout(DEADLINE));
    return (int) listed.stdout().lines().filter(line -> !line.isBlank()).count();
  }
}
