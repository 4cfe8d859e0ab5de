package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PasswordOptions;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.service.backup.ScrubService;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool scrub`: finds and repairs damaged data.
@Command(
    name = "scrub",
    description = {
      "Verifies all data of a pool while it is in use: a Lumeo pool against its checksums, and LVM against its backups. The exit code is 14 if damage remains, and 5 if a backup that it needs could not be read."
    })
final class PoolScrubCommand implements Callable<Integer> {
  private final CliSession session;

  @Parameters(
      arity = "0..1",
      paramLabel = "POOL",
      description = "[SYSTEM:]POOL; optional if there is only one pool.")
  private @Nullable StorageAddress address;

  @Option(
      names = "--repair",
      description = "Rewrite damaged data from a backup or copy. Lumeo pools only.")
  private boolean repair;

  @Option(
      names = "--repair-copies",
      description = "Also repair damage that later writes have copied to new blocks.")
  private boolean repairCopies;

  @Option(names = "--accept", description = "Treat the damaged data as valid from now on.")
  private boolean accept;

  @Option(
      names = "--read-limit",
      paramLabel = "SIZE",
      description = "The most to read per second (default: as configured, or 100MiB).",
      converter = ByteSize.RateConverter.class)
  private @Nullable ByteSize readLimit;

  @Option(
      names = "--repository",
      paramLabel = "REPOSITORY",
      description = "Compare with the backups in this repository, and use no other; repeatable.")
  private List<String> repositories = new ArrayList<>();

  @Mixin private PasswordOptions access = new PasswordOptions();
  @Mixin private DestructiveChangeOptions options = new DestructiveChangeOptions();

  PoolScrubCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    var context = session.context(options);
    var spec =
        new ScrubService.ScrubSpec(
            mode(),
            readLimit == null ? null : readLimit.bytes(),
            repositories.stream().map(name -> access.repository(name, null)).toList(),
            access.file(),
            access.command());
    var report =
        new ScrubService(context)
            .scrub(Objects.requireNonNullElse(address, new StorageAddress("", "")), spec);
    report.errors().forEach(session.console()::warn);
    var printer = session.printer(options);
    printer.document(report, () -> describe(report).forEach(printer::line));
    if (report.hasDamage()) {
      return ExitCode.DAMAGED.code();
    }
    return (report.errors().isEmpty() ? ExitCode.OK : ExitCode.FAILED).code();
  }

  private ScrubMode mode() throws StorageException {
    if (accept && (repair || repairCopies)) {
      throw new StorageException.InvalidArgument(
          "--accept cannot be combined with a repair; repair first, then accept what remains");
    }
    if (accept) {
      return ScrubMode.ACCEPT;
    }
    if (repairCopies) {
      return ScrubMode.REPAIR_COPIES;
    }
    return repair ? ScrubMode.REPAIR : ScrubMode.CHECK;
  }

  static List<String> describe(ScrubReport report) {
    var lines = new ArrayList<String>();
    for (var volume : report.affected()) {
      if (!volume.repaired().isEmpty()) {
        lines.add(
            "%s: repaired %s".formatted(volume.name(), DamageMark.describe(volume.repaired())));
      }
      if (!volume.damaged().isEmpty()) {
        lines.add(
            "%s: damaged at %s".formatted(volume.name(), DamageMark.describe(volume.damaged())));
      }
    }
    report
        .modified()
        .forEach(name ->
            lines.add(
                name
                    + ": differs from its backup where it may have been written; not covered there"));
    report
        .damagedBackups()
        .forEach(name ->
            lines.add(
                "backup %s was made from damaged data; forget it, and back up again after the repair"
                    .formatted(name)));
    lines.add(report.summary());
    if (report.hasDamage()) {
      lines.add(advice(report));
    } else if (report.uncoveredBytes() > 0 && report.errors().isEmpty()) {
      lines.add(
          report.repairable()
              ? "that data has checksums now, so later damage will be found"
              : "only data that has a backup can be verified; create a backup, or specify --repository");
    }
    return lines;
  }

  private static String advice(ScrubReport report) {
    var otherwise =
        "restore the data from a backup, delete the damaged snapshots and scrub again, or keep it as it is with --accept";
    if (!report.repairable() || report.mode() == ScrubMode.REPAIR_COPIES) {
      return otherwise;
    }
    if (report.mode() == ScrubMode.CHECK) {
      return "add --repair to rewrite the data from a backup or copy, or --accept to keep it as it is";
    }
    if (report.snapshots() == 0) {
      return "no known backup or copy has the right data; specify --repository, or " + otherwise;
    }
    return "--repair leaves blocks alone that were written after the backup; use --repair-copies if the damage was copied into them, or "
        + otherwise;
  }
}
