package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.Printer.Column;
import io.lumeo.common.text.Words;
import io.lumeo.service.audit.AuditNames;
import io.lumeo.service.audit.AuditService;
import io.lumeo.service.audit.AuditService.Line;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo audit …`
@Command(name = "audit", synopsisSubcommandLabel = "COMMAND")
record AuditCommands(CliSession session) {

  @Command(
      name = "list",
      description = "Lists what was decided and done, refused and dry ones too, the latest first.")
  void list(@Mixin ConfigurationOptions options, @Mixin AuditFilter filter)
      throws StorageFailure, IOException {
    var found = new AuditService(session.context(options)).search(filter.filter());
    session.printer(options).list(found.lines(), columns(found.names()));
  }

  private static List<Column<Line>> columns(AuditNames names) {
    return List.of(
        Column.number("RECORD", Line::sequence),
        Column.text("TIME", line -> line.time().truncatedTo(ChronoUnit.SECONDS)),
        Column.text("ACTOR", Line::actor),
        Column.text("SOURCE", Line::source).ifWide(),
        Column.text("VERB", Line::verb),
        Column.text("OBJECT", names::object),
        Column.text("RESULT", Line::result),
        Column.text("REASON", Line::reason));
  }

  @Command(
      name = "verify",
      description = {
        "Follows the chain of hashes from the first record to the last, and asks the state file and"
            + " the anchor about each.",
        "Any change, cut or reordering is found, and the first line that shows it is named.",
        "Changes that were begun and have no outcome are listed."
      })
  void verify(@Mixin ConfigurationOptions options) throws IOException {
    var checked = new AuditService(session.context(options)).verify();
    session.printer(options).done(sentence(checked), checked);
  }

  private static String sentence(AuditService.Checked intact) {
    var end =
        intact.unwitnessed() == 0
            ? ""
            : ", the last %d of which nobody else knows of".formatted(intact.unwitnessed());
    return "all %d records are as they were written%s".formatted(intact.records(), end)
        + withoutOutcome(intact.withoutOutcome());
  }

  private static String withoutOutcome(List<Line> intents) {
    return intents.isEmpty()
        ? ""
        : intents.stream()
            .map(AuditCommands::intent)
            .collect(
                Collectors.joining(
                    ", ",
                    "; begun and without an outcome: ",
                    "; unless still under way, see whether the change was made"));
  }

  private static String intent(Line item) {
    return Words.printable(
        "record %d (%s %s by %s at %s)"
            .formatted(
                item.sequence(),
                item.change(),
                item.targets().stream().findFirst().orElse(""),
                item.actor(),
                item.time().truncatedTo(ChronoUnit.SECONDS)));
  }
}
