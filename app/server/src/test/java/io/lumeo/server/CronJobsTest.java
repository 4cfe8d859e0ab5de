package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The package's cron jobs, run as cron runs them, with stand-ins for the programs that they call.
/// Cron mails whatever a job prints.
class CronJobsTest {
  private static final int FIELDS_BEFORE_COMMAND = 6;

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "0 2 * * *, etc/lumeofs/datanode-1.json, datanode-verify, --checksum",
    "0 8 * * *, var/log/lumeofs/master-1.log, daily_check.sh, ''"
  })
  void checkRunsOnNodeHostsAndPrintsOnlyProblems(
      String schedule, String sign, String program, String arguments) throws IOException {
    var call = program + " " + arguments + "\n";
    standIn(program, 1);
    assertThat(run("lumeofs-checks", schedule)).isEmpty();

    Files.createDirectories(root.resolve(sign).getParent());
    Files.createFile(root.resolve(sign));
    assertThat(run("lumeofs-checks", schedule)).isEqualTo(call);

    standIn(program, 0);
    assertThat(run("lumeofs-checks", schedule)).isEmpty();
    assertThat(Files.readString(root.resolve("calls"))).isEqualTo(call + call);
  }

  @Test
  void backupsAndDrillStartOnceTheirDirectoryExists() throws IOException {
    var schedules = List.of("0 2 * * *", "0 3 * * 0", "0 12 1 1,4,7,10 *");
    for (var program : List.of("backup_metadata.sh", "backup_data.sh", "lumeo")) {
      standIn(program, 0);
    }
    for (var schedule : schedules) {
      assertThat(run("lumeofs-backup", schedule)).isEmpty();
    }
    assertThat(root.resolve("calls")).doesNotExist();

    var backups = Files.createDirectories(root.resolve("backup/lumeofs"));
    assertThat(run("lumeofs-backup", schedules.get(0))).isEmpty();
    assertThat(run("lumeofs-backup", schedules.get(1))).isEmpty();
    assertThat(run("lumeofs-backup", schedules.get(2)))
        .startsWith("lumeo cluster drill " + backups)
        .contains("dr_report.txt");
    assertThat(Files.readString(root.resolve("calls")))
        .startsWith("backup_metadata.sh \nbackup_data.sh \n");
  }

  /// Creates a stub that prints its arguments and appends them to the file `calls`.
  private void standIn(String program, int exitCode) throws IOException {
    var file = Files.createDirectories(root.resolve("usr/lib/lumeo/bin")).resolve(program);
    Files.writeString(
        file,
        "#!/bin/sh\necho \"%s $*\" | tee -a %s/calls\nexit %d\n"
            .formatted(program, root, exitCode));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  /// Runs the job with the given schedule and returns its output. All Lumeo paths are redirected to
  /// the test directory.
  private String run(String table, String schedule) throws IOException {
    var lines =
        Files.readString(RepositoryPaths.path(Path.of("packaging/cron", table)))
            .replaceAll("/(usr/lib/lumeo|(etc|opt|backup|var/log|var/lib)/lumeofs)", root + "$0")
            .lines()
            .toList();
    var shell = ExternalTool.named("sh");
    for (var line : lines) {
      if (line.matches("\\w+=.*")) {
        int sign = line.indexOf('=');
        shell = shell.with(line.substring(0, sign), line.substring(sign + 1));
      }
    }
    var job = lines.stream().filter(line -> line.startsWith(schedule + " ")).findAny();
    var command = job.orElseThrow().split(" ", FIELDS_BEFORE_COMMAND + 1)[FIELDS_BEFORE_COMMAND];
    assertThat(command).as("cron ends a command at a percent sign").doesNotContain("%");
    var result = shell.run("-c", command).expectSuccess();
    return result.stdout() + result.stderr();
  }
}
