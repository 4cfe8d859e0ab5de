package io.lumeo.cli.operations;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.audit.AuditNameResolver;
import io.lumeo.service.audit.AuditService;
import io.lumeo.service.audit.AuditService.AuditRow;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo audit`: searches and verifies the audit log.
@Command(name = "audit", synopsisSubcommandLabel = "COMMAND")
record AuditCommands(CliSession session) {

  @Command(name = "list", description = "List the recorded operations, newest first.")
  void list(@Mixin CliConfigurationOptions options, @Mixin AuditFilterOptions filter)
      throws IOException {
    var found =
        new AuditService(session.context(options))
            .search(filter.filter(options.output().isHumanReadable()));
    session.printer(options).list(found.lines(), columns(found.names()));
  }

  private static List<Column<AuditRow>> columns(AuditNameResolver names) {
    return List.of(
        Column.number("RECORD", AuditRow::sequence),
        Column.text("TIME", line -> line.time().truncatedTo(ChronoUnit.SECONDS)),
        Column.text("ACTOR", AuditRow::actor),
        Column.text("SOURCE", AuditRow::source).ifWide(),
        Column.text("VERB", AuditRow::verb),
        Column.text("OBJECT", names::object),
        Column.text(
            "RESULT", line -> line.verb().equals(line.change()) ? line.result() : "started"),
        Column.text("REASON", AuditRow::reason));
  }

  @Command(
      name = "verify",
      description = {
        "Verify that the audit log has not been modified.",
        "Reports the first modified, missing or reordered record.",
        "Also lists changes that started but have no recorded outcome."
      })
  void verify(@Mixin CliConfigurationOptions options) throws IOException {
    var checked = new AuditService(session.context(options)).verify();
    session.printer(options).done(summary(checked), checked);
  }

  private static String summary(AuditService.AuditVerificationResult intact) {
    var end =
        intact.unwitnessed() == 0
            ? ""
            : ("; the last %d records are not yet confirmed by the state database or the"
                    + " audit anchor file")
                .formatted(intact.unwitnessed());
    return "all %d records are intact%s".formatted(intact.records(), end)
        + withoutOutcome(intact.withoutOutcome());
  }

  private static String withoutOutcome(List<AuditRow> intents) {
    return intents.isEmpty()
        ? ""
        : intents.stream()
            .map(AuditCommands::intent)
            .collect(
                Collectors.joining(
                    ", ",
                    "; started without a recorded outcome: ",
                    "; unless the change is still running, check whether it was applied"));
  }

  private static String intent(AuditRow item) {
    return HumanFormat.sanitize(
        "record %d (%s %s by %s at %s)"
            .formatted(
                item.sequence(),
                item.change(),
                item.targets().stream().findFirst().orElse(""),
                item.actor(),
                item.time().truncatedTo(ChronoUnit.SECONDS)));
  }
}
